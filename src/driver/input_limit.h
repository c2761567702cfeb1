/* SPDX-License-Identifier: MIT
 *
 * A limit for the processor time of each input of a node. An input that exceeds it ends the program. Only debug builds of the agent set it.
 */
#ifndef HEARSAY_DRIVER_INPUT_LIMIT_H
#define HEARSAY_DRIVER_INPUT_LIMIT_H

#include <stdint.h>

extern _Thread_local uint64_t input_limit_ns; /* 0 = none */

#endif
