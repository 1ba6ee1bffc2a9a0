# SPDX-License-Identifier: AGPL-3.0-or-later
"""cover?size=N returns at most N pixels, from a bounded set of sizes."""
import io

import pytest
from fixtures import formats
from PIL import Image


@pytest.fixture(scope="module")
def side(node, next_tune):
    song = node.stored(next_tune(cover=formats.cover_jpeg(1400)))

    def fetch(size):
        answer = node.get(f"/songs/{song['id']}/cover", params={"size": size})
        assert answer.status_code == 200, answer.text
        return max(Image.open(io.BytesIO(answer.content)).size)

    return fetch


@pytest.mark.parametrize("size", [96, 192, 384, 512, 768, 1280])
def test_the_sizes_of_the_player_are_exact(side, size):
    assert side(size) == size


@pytest.mark.parametrize(("size", "expected"), [(1, 1), (10, 8), (63, 48), (65, 64), (301, 300), (383, 300),
                                                (4096, 1400)])
def test_other_sizes_round_down(side, size, expected):
    assert side(size) == expected
