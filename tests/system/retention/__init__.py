# SPDX-License-Identifier: AGPL-3.0-or-later
"""The model test of test_retention.py."""
