#include "lib/story.h"
