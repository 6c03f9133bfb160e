#pragma once
/* The entries of an open directory, read without its path. */
#include <dirent.h>
#include <stdbool.h>

/* To be closed with closedir(); `fd` stays open. NULL with errno. */
DIR *listing_open(int fd);
/* The next entry, without `.` and `..`. NULL at the end with errno 0, or with an error. */
struct dirent *listing_next(DIR *dir);
/* Is the entry of the directory `fd` a directory itself? A link to one is none. */
bool listing_is_directory(int fd, const struct dirent *e);
