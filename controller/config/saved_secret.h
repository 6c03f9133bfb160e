#pragma once
/* Brokers never reveal a secret, so a file that was saved from kafka:// has only a placeholder for it. Pure. */
#include "controller/config/entity.h"

bool saved_secret_is_placeholder(const struct config_entity *e, const char *key, const char *value);
/* Returns the words that say that this key cannot be copied, and how to set it. The caller frees them. */
char *saved_secret_advice(const struct config_entity *e, const char *key);
