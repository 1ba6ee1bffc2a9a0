# SPDX-License-Identifier: AGPL-3.0-or-later
"""Settings are read as people write them."""


def test_a_variable_lists_several_folders(new_node, tmp_path):
    folders = [tmp_path / "Crosby, Stills", tmp_path / "Jazz"]
    for folder in folders:
        folder.mkdir()
    node = new_node("--notify", "", command_prefix=["env", f"KADENZA_FOLDER={folders[0]},{folders[1]}"])
    listed = node.cli_json("folder", "list", "--data", node.data)["folders"]
    assert sorted(one["path"] for one in listed) == list(map(str, folders))


def test_rates_and_hours_have_several_spellings(new_node):
    node = new_node()

    def changed(*flags, expect=0):
        return node.cli_json("uplink", "set", *flags, "--data", node.data, expect=expect)

    for rate in ("5Mbps", "5mbps", "5mbit", "5 MBit/s", "5Mb/s", "5000kbps", "0.005Gbit", "625kBps", "625kB/s"):
        assert changed("--rate", rate)["rate"] == 625_000, rate
    for unclear in ("5mb", "5Mb", "5MBPS", "bps", "ps"):
        assert "10Mbit" in changed("--rate", unclear, expect=2)["error"]["detail"]
    for hours in ("23:00 - 07:00", " 23:00–7:00"):
        assert changed("--hours", hours, "--hours-rate", "1MB")["hours"] == "23:00-07:00"


def test_an_unknown_time_zone_is_reported(new_node):
    node, warning = new_node(command_prefix=["env", "TZ=Europe/Madird"]), "“Europe/Madird” is unknown"
    result = node.cli("uplink", "set", "--hours", "23:00-07:00", "--hours-rate", "1MB", "--data", node.data)
    assert result.returncode == 0 and warning in result.stderr and warning in node.log()
    restore = ("folder", "restore", "--at", "2026-03-14", "--data", node.data)
    assert warning in node.cli(*restore, env={"TZ": "Europe/Madird"}).stderr
    assert "is unknown" not in node.cli(*restore, env={"TZ": "CET-1"}).stderr
