/* SPDX-License-Identifier: MIT
 *
 * What differs on Windows for tests that use a socket themselves.
 */
#ifndef HEARSAY_TESTS_DRIVER_PLAIN_SOCKET_H
#define HEARSAY_TESTS_DRIVER_PLAIN_SOCKET_H

#include <uv.h>

#ifdef _WIN32
#define plain_close closesocket
#define plain_poll WSAPoll
#define plain_unblock(fd) ioctlsocket(fd, FIONBIO, &(u_long){1})
#define plain_would_block() (WSAGetLastError() == WSAEWOULDBLOCK)
#define SHUT_WR SD_SEND
#else
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#define plain_close close
#define plain_poll poll
#define plain_unblock(fd) fcntl(fd, F_SETFL, O_NONBLOCK)
#define plain_would_block() (errno == EAGAIN)
#endif

#endif
