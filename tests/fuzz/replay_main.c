/* SPDX-License-Identifier: MIT
 *
 * Runs a fuzz target over files and folders of files, without libFuzzer: the corpus as a test.
 * With --seeds A..B it runs a random input for each seed instead. That suits targets which read their input as choices (choices.h).
 */
#include "fuzz.h"

#include "core/base/rng.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static size_t runs;

static int run_file(const char *path)
{
    FILE *file = fopen(path, "rb");
    struct stat info;
    if (file == NULL || fstat(fileno(file), &info) != 0) {
        perror(path);
        return 1;
    }
    size_t size = (size_t)info.st_size;
    uint8_t *data = malloc(size > 0 ? size : 1); /* exactly its size, so that sanitizers see overreads */
    if (data == NULL || fread(data, 1, size, file) != size) {
        perror(path);
        return 1;
    }
    fclose(file);
    (void)LLVMFuzzerTestOneInput(data, size);
    free(data);
    runs++;
    return 0;
}

static int run_folder(const char *path, DIR *folder)
{
    int result = 0;
    for (struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
        char file[4096];
        if (entry->d_name[0] != '.') {
            snprintf(file, sizeof file, "%s/%s", path, entry->d_name);
            result |= run_file(file);
        }
    }
    return result;
}

static void run_seed(uint64_t seed)
{
    uint8_t bytes[6000];
    struct rng rng;
    rng_init(&rng, seed);
    for (size_t i = 0; i < sizeof bytes; i++) {
        bytes[i] = (uint8_t)rng_next(&rng);
    }
    (void)LLVMFuzzerTestOneInput(bytes, sizeof bytes);
}

/* Each seed runs in a process of its own, so that this one can name the seed that crashed. */
static int run_seeds(const char *program, const char *range)
{
    uint64_t first, last;
    if (sscanf(range, "%" SCNu64 "..%" SCNu64, &first, &last) != 2 || last < first) {
        fprintf(stderr, "%s: --seeds needs A..B\n", program);
        return 2;
    }
    for (uint64_t seed = first; seed <= last; seed++) {
        int status = 1;
        pid_t child = fork();
        if (child == 0) {
            run_seed(seed);
            exit(0);
        }
        if (child < 0 || waitpid(child, &status, 0) != child || status != 0) {
            printf("FAILED. Run it again with: %s --seeds %" PRIu64 "..%" PRIu64 "\n", program, seed, seed);
            return 1;
        }
    }
    printf("%" PRIu64 " inputs\n", last - first + 1);
    return 0;
}

int main(int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], "--seeds") == 0) {
        return run_seeds(argv[0], argv[2]);
    }
    int result = 0;
    for (int i = 1; i < argc; i++) {
        DIR *folder = opendir(argv[i]);
        if (folder == NULL) {
            result |= run_file(argv[i]);
        } else {
            result |= run_folder(argv[i], folder);
            closedir(folder);
        }
    }
    printf("%zu inputs\n", runs);
    return runs > 0 ? result : 1;
}
