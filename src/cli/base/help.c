/* SPDX-License-Identifier: MIT
 *
 * See help.h.
 */
#include "cli/base/help.h"

#include "cli/base/columns.h"
#include "cli/base/wrap.h"

#define EXAMPLE_INDENT 4
#define FLAG_COLUMN 28

static void print_from(FILE *out, int column, const char *text)
{
    wrap_print(out, text,
               (struct wrap){.width = wrap_width(WRAP_USUAL), .column = column, .indent = column, .keeps_flags = column < FLAG_COLUMN});
}

/* The blank at which a long example breaks: between two commands, or else before the last flag that fits. 0 if there is none. */
static int example_break(const char *example, int room)
{
    int found = 0;
    char closer = '\0'; /* of the open quote or subshell */
    for (int i = 0; i + 2 <= room && example[i] != '\0'; i++) {
        if (example[i] == closer) {
            closer = '\0';
        } else if (closer != '\0') {
            continue;
        } else if (example[i] == '(') {
            closer = ')';
        } else if (example[i] == '\'' || example[i] == '"') {
            closer = example[i];
        } else if (strncmp(example + i, "; ", 2) == 0) {
            return i + 1;
        } else if (strncmp(example + i, " --", 3) == 0) {
            found = i;
        }
    }
    return found;
}

static void print_example(FILE *out, int indent, const char *example)
{
    int width = wrap_width(WRAP_USUAL), at;
    while (indent + columns_width(example) > width && (at = example_break(example, width - indent)) > 0) {
        bool is_complete = example[at - 1] == ';';
        fprintf(out, "%*s%.*s%s\n", indent, "", at - is_complete, example, is_complete ? "" : " \\");
        indent = is_complete ? EXAMPLE_INDENT : 2 * EXAMPLE_INDENT;
        example += at + 1;
    }
    fprintf(out, "%*s%s\n", indent, "", example);
}

/* Where the second column of a row begins, or the first word of any other line. */
static size_t text_column(const char *line)
{
    size_t indent = strspn(line, " ");
    const char *gap = memmem(line + indent, strcspn(line + indent, "\n"), "  ", 2);
    return gap == NULL ? indent : (size_t)(gap - line) + strspn(gap, " ");
}

static bool continues_at(const char *line, size_t column)
{
    return column > 0 && strspn(line, " ") == column && text_column(line) == column;
}

void help_text(FILE *out, const char *text)
{
    while (*text != '\0') {
        const char *first = text;
        size_t column = text_column(text);
        bool is_example = column >= EXAMPLE_INDENT && column == strspn(text, " ");

        struct text joined = {0};
        do {
            size_t size = strcspn(text, "\n");
            text_printf(&joined, "%s%.*s", text == first ? "" : " ", (int)(size - column), text + column);
            text += size + (text[size] == '\n');
        } while (!is_example && continues_at(text, column));

        if (is_example) {
            print_example(out, (int)column, joined.data);
        } else {
            print_from(out, fprintf(out, "%.*s", (int)column, first), joined.data);
        }
        text_deinit(&joined);
    }
}

void help_row(FILE *out, const char *name, int column, const char *text)
{
    int gap = column - 2 - columns_width(name);
    fprintf(out, "  %s%s%*s", name, gap < 2 ? "\n" : "", gap < 2 ? column : gap, "");
    print_from(out, column, text);
}

static void print_flag(FILE *out, const struct flag *flag)
{
    struct text name = {0}, text = {0};
    text_printf(&name, "--%s", flag->name);
    text_puts(&text, flag->help);
    if (flag->argument != NULL) {
        text_printf(&name, " %s", flag->argument);
        text_puts(&text, strcmp(flag->argument, "DURATION") == 0 ? "; a bare number is seconds" : "");
    }

    help_row(out, name.data, FLAG_COLUMN, text.data);
    text_deinit(&name);
    text_deinit(&text);
}

void help_command(FILE *out, const struct command *command)
{
    print_from(out, fprintf(out, "Usage: hearsay "), command->usage);
    fputc('\n', out);
    help_text(out, command->text);

    fputs("\nFlags:\n\n", out);
    for (const struct flag *flag = command->flags; flag->name != NULL; flag++) {
        print_flag(out, flag);
    }
    help_row(out, "--help", FLAG_COLUMN, "show this help");
}
