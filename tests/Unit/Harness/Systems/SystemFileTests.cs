using System.Globalization;
using System.Text;
using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Tests.Unit.Architecture;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Runs;

namespace Testbed.Tests.Unit.Systems;

/// <summary>External stores are what their files say, however somebody saved those.</summary>
public sealed class SystemFileTests
{
    private const string Min = """
        {
          "promises": "nothing",
          "start": { "program": "mystore", "arguments": ["--port", "{port}", "--dir", "{data}"] },
          "client": "etcd"
        }
        """;

    private static readonly NodePlace[] Places =
    [
        Place("127.0.0.1:7000", "127.0.0.1:7100"), Place("127.0.0.1:7001", "127.0.0.1:7101"),
    ];

    public static TheoryData<string> Shipped => [.. ExternalSystems.Names];

    [Fact]
    public void The_promise_about_scans_is_not_inherited_from_a_bundled_description()
    {
        Assert.Contains("linearizable-scans", SystemFile.Read("etcd", ExternalSystems.TextOf("etcd")!).Promises, StringComparison.Ordinal);
        Assert.DoesNotContain("scans", SystemFile.Read("mine.json", """{ "like": "etcd" }""").Promises, StringComparison.Ordinal);
    }

    [Fact]
    public void A_few_lines_are_enough()
    {
        var system = new ExternalSystem(Read(Min));
        Assert.Equal(("mine", "mine", false), (system.Name, system.Facts.Title, system.Facts.IsLinearizable));
        Assert.Equal([Durability.Memory], system.DurabilityLevels);
        Assert.Equal(["--port", "7001", "--dir", "/d/n1"], system.Launcher.Arguments(Start(1, "memory")));
        Assert.False(system.Facts.HasLeader);
        Assert.Empty(system.Launcher.MorePorts);
    }

    [Theory]
    [InlineData("""{"settings": {"size": {"arguments": ["--size"], "values": ["1"]}}}""", "must use {value}")]
    [InlineData("""{"settings": {"size": {"arguments": ["{value}", "{port}"], "values": ["1"]}}}""", "no other placeholder")]
    [InlineData("""{"settings": {"Size": {"arguments": ["{value}"], "values": ["1"]}}}""", "lowercase letters")]
    [InlineData("""{"actions": {"kill": {"http": "/die"}}}""", "has the same name as a fault")]
    [InlineData("""{"actions": {"compact": {"matches": "ok"}}}""", "requires 'http', 'send', 'query' or 'command'")]
    [InlineData("""{"actions": {"compact": {"http": "/{value}"}}}""", "unknown placeholder {value}")]
    public void A_setting_or_an_action_that_cannot_be_used_is_refused(string keys, string why)
    {
        var refusal = Assert.Throws<UsageException>(() => Read("""{"like": "etcd", """ + keys[1..]));
        Assert.Contains(why, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"like": "etcd", "actions": {"delete": {"http": "/delete"}}}""")]
    [InlineData("""{"like": "etcd", "faults": {"delete": {"inject": ["kubectl", "delete", "pod", "{name}"]}}}""")]
    public void A_description_may_give_the_name_delete_its_own_meaning(string text)
    {
        var file = Read(text);
        Assert.Equal(["delete"], file.Faults.Keys.Concat(file.Actions.Keys).Where(name => name == "delete"));
    }

    [Theory]
    [InlineData("utf-8 with mark")]
    [InlineData("utf-16")]
    [InlineData("windows lines")]
    [InlineData("comments")]
    [InlineData("a comma too many")]
    [InlineData("other capitals")]
    [InlineData("arguments in one text")]
    [InlineData("a schema for an editor")]
    public void A_file_means_the_same_however_it_was_saved(string how)
    {
        using var directory = new ScratchDirectory();
        var path = Path.Combine(directory.FullPath, "Mine.JSON");
        var text = how switch
        {
            "windows lines" => Min.Replace("\n", "\r\n", StringComparison.Ordinal),
            "comments" => "// mine\n" + Min.Replace("\"client\"", "/* what it speaks */ \"client\"", StringComparison.Ordinal),
            "a comma too many" => Min.Replace("\"etcd\"", "\"etcd\",", StringComparison.Ordinal),
            "other capitals" => Min.Replace("\"promises\": \"nothing\"", "\"Promises\": \"Nothing\"", StringComparison.Ordinal),
            "arguments in one text" => Min.Replace(
                """["--port", "{port}", "--dir", "{data}"]""", "\"--port {port} --dir {data}\"", StringComparison.Ordinal),
            "a schema for an editor" => Min.Replace("{\n  \"promises\"", "{\n  \"$schema\": \"x\",\n  \"promises\"", StringComparison.Ordinal),
            _ => Min,
        };
        File.WriteAllText(path, text, how == "utf-16" ? Encoding.Unicode : new UTF8Encoding(how == "utf-8 with mark"));

        var system = ExternalSystems.Load(path);
        Assert.Equal("mine", system.Name);
        Assert.Equal(["--port", "7000", "--dir", "/d/n0"], system.Launcher.Arguments(Start(0, "memory")));
    }

    [Theory]
    [InlineData("\"program\"", "\"progam\"")]
    [InlineData("\"nothing\"", "\"linearisable\"")]
    [InlineData("{port}", "{prot}")]
    [InlineData("{port}", "{env:NOT_SET_ANYWHERE}")]
    [InlineData("\"etcd\"", "\"etc\"")]
    [InlineData("\"etcd\"", """{ "kind": "etcd", "settings": { "serializable": true } }""")]
    [InlineData("\"client\": \"etcd\"", "\"levels\": {}")]
    [InlineData("\"nothing\",", "\"nothing\"")]
    [InlineData("\"client\": \"etcd\"", "\"about\": \"x\"")]
    public void What_is_wrong_is_one_line_with_its_place(string right, string wrong)
    {
        var text = Min.Replace(right, wrong, StringComparison.Ordinal);
        var e = Assert.Throws<UsageException>(() => Read(text));
        Wording.Hold(e.Message);
        Assert.DoesNotContain('\n', e.Message);
    }

    [Fact]
    public void What_a_file_leaves_out_comes_from_the_one_it_is_like()
    {
        var system = new ExternalSystem(Read("""
            { "like": "etcd", "title": "etcd, slow", "start": { "program": "/opt/etcd/etcd" }, "levels": { "os": "--unsafe-no-fsync --debug" } }
            """));
        Assert.Equal(("etcd, slow", true, "/opt/etcd/etcd"),
            (system.Facts.Title, system.Facts.IsLinearizable, system.Launcher.Program));
        Assert.Contains("--initial-cluster", system.Launcher.Arguments(Start(0, "os")));
        Assert.Equal("--debug", system.Launcher.Arguments(Start(0, "os")).Last());
    }

    [Theory]
    [MemberData(nameof(Shipped))]
    public void Every_file_that_comes_with_this_program_can_be_read_and_starts_nodes(string name)
    {
        var system = Assert.IsType<ExternalSystem>(KnownSystems.Find(name));
        Assert.False(string.IsNullOrEmpty(system.Kind));
        var ports = system.Launcher.MorePorts.ToDictionary(port => port, _ => 7000);
        NodePlace[] places = [.. Places.Select(place => place with { Ports = ports })];
        foreach (var level in system.DurabilityLevels.Select(known => known.Word()))
        {
            Assert.DoesNotContain(
                system.Launcher.Arguments(Start(0, level) with { Places = places }),
                word => word.Contains('{', StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("beside", "once")]
    [InlineData("sidecars", "setup")]
    public void Released_keys_mean_what_the_present_ones_do(string sidecars, string setup)
    {
        var file = Read($$"""
            { "like": "redis", "start": { "{{sidecars}}": { "agent": "x" }, "{{setup}}": [{ "command": "y" }] } }
            """);
        Assert.Equal(["sentinel", "agent"], file.Start.Sidecars.Keys);
        Assert.Equal(["y"], Assert.Single(file.Start.Setup).Command);
    }

    [Fact]
    public void A_port_that_attached_nodes_do_not_have_is_refused_before_anything_is_dialled()
    {
        var system = new ExternalSystem(Read("""
            { "like": "etcd", "start": { "ready": { "http": "http://{host}:{peer_port}/" } } }
            """));
        var e = Assert.Throws<UsageException>(() => system.CreateProbe(NodePlace.Of(["127.0.0.1:1"])));
        Assert.Contains("{peer_port}", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Nodes_of_etcd_tell_each_other_one_address_each()
    {
        var words = KnownSystems.Of("etcd").Launcher.Arguments(Start(1, "fsync")).ToList();
        Assert.Equal("n0=http://127.0.0.1:7100,n1=http://127.0.0.1:7101", words[words.IndexOf("--initial-cluster") + 1]);
        Assert.Equal("http://127.0.0.1:7201", words[words.IndexOf("--listen-peer-urls") + 1]);
        Assert.Equal("http://127.0.0.1:7101", words[words.IndexOf("--initial-advertise-peer-urls") + 1]);
        Assert.DoesNotContain("--unsafe-no-fsync", words);
        Assert.Contains("--unsafe-no-fsync", KnownSystems.Of("etcd").Launcher.Arguments(Start(1, "os")));
    }

    [Fact]
    public void A_program_that_is_not_there_is_named_with_what_to_do()
    {
        var system = new ExternalSystem(Read(Min.Replace(
            "\"promises\"", "\"install\": \"make install\", \"promises\"", StringComparison.Ordinal)));
        Wording.Hold(system.Launcher.Missing);
    }

    [Theory]
    [InlineData("mystore")]
    [InlineData("./mystore")]
    [InlineData("{here}/mystore")]
    public void A_program_beside_its_description_is_found(string program)
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Skip("programs of Windows have other names");
            return;
        }

        using var directory = new ScratchDirectory();
        var file = directory.In("mine.json");
        File.WriteAllText(file, Min.Replace("\"mystore\"", $"\"{program}\"", StringComparison.Ordinal));
        var path = directory.In("mystore");
        File.WriteAllText(path, "#!/bin/sh\n");
        Wording.Hold(ExternalSystems.Load(file).Launcher.Missing);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        Assert.Null(ExternalSystems.Load(file).Launcher.Missing);
        Assert.Equal(path, ExternalSystems.Load(file).Launcher.Program);
    }

    [Theory]
    [InlineData("client.py")]
    [InlineData("{here}/client.py")]
    public void A_client_program_without_the_right_to_execute_is_told_how_to_get_it(string program)
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Skip("files of Windows need no such right");
            return;
        }

        using var directory = new ScratchDirectory();
        var file = directory.In("mine.json");
        File.WriteAllText(file, $$"""
            { "promises": "nothing", "install": "make", "client": { "kind": "exec", "program": "{{program}}" } }
            """);
        var path = directory.In("client.py");
        File.WriteAllText(path, "#!/usr/bin/env python3\n");
        Wording.Hold(ExternalSystems.Load(file).Launcher.Missing);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        Assert.Null(ExternalSystems.Load(file).Launcher.Missing);
    }

    [Fact]
    public void Another_program_for_redis_is_started_wherever_the_one_described_would_be()
    {
        var file = SystemFile.Read("redis", ExternalSystems.TextOf("redis")!);
        var system = new ExternalSystem(file, "/none/valkey-server");
        var node = Start(0, "memory");
        Assert.Equal("/none/valkey-server", system.Launcher.Program);
        Assert.Equal("/none/valkey-server", system.Launcher.RecipeOf(node).Sidecars["sentinel"][0]);
        Assert.Equal("/d/n0/redis.conf", system.Launcher.Arguments(node).First());
        Assert.EndsWith("exec \"$@\"", system.Launcher.RecipeOf(node).Shell, StringComparison.Ordinal);
        Wording.Hold(system.Launcher.Missing);
    }

    [Fact]
    public void A_client_program_that_is_missing_does_not_call_for_the_store_to_be_installed()
    {
        var system = new ExternalSystem(Read("""
            { "promises": "nothing", "install": "make install", "client": { "kind": "exec", "program": "no-such-client" } }
            """));
        Wording.Hold(system.Launcher.Missing);
    }

    [Fact]
    public void Keys_are_kept_apart_where_the_store_may_outlive_the_run()
    {
        const string start = "\"start\": { \"program\": \"x\" },";
        Assert.True(OptionsWith("").Resolve().Store.MayHoldOthersKeys);
        Assert.False(OptionsWith(start).Resolve().Store.MayHoldOthersKeys);
        Assert.True((OptionsWith(start) with { Kind = ClusterKind.Attach }).Resolve().Store.MayHoldOthersKeys);
    }

    [Theory]
    [InlineData(""" "fsync": "--x" """)]
    [InlineData(""" "os": "--x" """)]
    [InlineData(""" "os": "--x", "FSYNC": "--y" """)]
    [InlineData(""" "memory": "--x", "fsync": "--y" """)]
    public void Overriding_levels_leaves_the_default_level_as_it_was(string levels) =>
        Assert.Equal(Durability.Fsync, Read($$"""{ "like": "etcd", "levels": { {{levels}} } }""").Levels.Keys.First());

    [Theory]
    [InlineData(""" "primary": { "arguments": "-x" } """, "primary standby")]
    [InlineData(""" "standby": { "arguments": "-x" }, "primary": { "arguments": "-x" } """, "primary standby")]
    [InlineData(""" "relay": { "count": 1 }, "standby": { "after": "relay" } """, "primary relay standby")]
    public void Overriding_roles_keeps_their_order(string roles, string order) => Assert.Equal(
        order.Split(' '), Read($$"""{ "like": "postgres", "start": { "roles": { {{roles}} } } }""").Start.Roles.Keys);

    [Theory]
    [InlineData("dictionary.json")]
    [InlineData("dictionary.py")]
    [InlineData("dictionary.js")]
    [InlineData("nats.json")]
    [InlineData("nats_kv.py")]
    public void Examples_come_with_the_program(string name)
    {
        var path = Path.Combine(ProjectReferenceTests.Root, "docs", "examples", name);
        Assert.Equal(File.ReadAllText(path), ExternalSystems.ExampleOf(name));
        Assert.Contains(name, ExternalSystems.Examples);
        Assert.True(Path.GetExtension(name) != ".json" || ExternalSystems.Load(path).Facts.Title.Length > 0);
    }

    private static TestRun OptionsWith(string part) => new()
    {
        Strategy = "mine",
        Described = new ExternalSystem(Read("{ \"promises\": \"nothing\", " + part + " \"client\": \"etcd\" }")),
    };

    private static SystemFile Read(string text) => SystemFile.Read("mine", text);

    private static NodePlace Place(string address, string reach) => new()
    {
        Address = address, Reach = reach,
        Ports = new Dictionary<string, int> { ["peer"] = int.Parse(reach[^4..], CultureInfo.InvariantCulture) + 100, ["sentinel"] = 7300 },
    };

    internal static NodeStart Start(int node, string level) => new()
    {
        Node = node, Addresses = [.. Places.Select(place => place.Address)], Places = Places,
        Layout = new ClusterLayout(Places.Length, 1, SystemSettings.None),
        Durability = DurabilityWords.Parse(level)!.Value,
        DataDirectory = $"/d/n{node}", Seed = 1, Metrics = "off",
    };
}
