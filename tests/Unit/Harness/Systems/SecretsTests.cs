using Testbed.Harness;
using Testbed.Harness.Stores.External;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Systems;

/// <summary>What a run stores and says of a description holds none of its secrets.</summary>
public sealed class SecretsTests
{
    private const string Hidden = "{env:TESTBED_SECRET_1}";

    [Theory]
    [InlineData(""" "environment": { "DB_PASSWORD": "@@", "MODE": "fast" } """, "hunter2")]
    [InlineData(""" "environment": { "API_KEY": "@@" } """, "two words, $1 (and) 'more'")]
    [InlineData(""" "arguments": ["--password=@@", "--password-file", "/x"] """, "two words")]
    [InlineData(""" "arguments": ["--requirepass", "@@", "--dir", "{data}/x"] """, "data")]
    [InlineData(""" "environment": { "PASSWORD": "@@" } """, "$3cret!")]
    [InlineData(""" "arguments": ["--no-token", "--requirepass", "@@"] """, "-3cret")]
    [InlineData(""" "files": { "s.conf": ["sentinel auth-pass main @@"] } """, "hunter2")]
    [InlineData(""" "shell": "PASSWORD=$PW exec \"$@\"", "ready": { "send": "AUTH me @@\r\n" } """, "hunter2")]
    [InlineData(""" "arguments": "--masterauth @@ --port {port}" """, "hunter2")]
    [InlineData(""" "arguments": ["postgres://me:@@@{host}/db"] """, "hunter2")]
    [InlineData(""" "files": { "a.conf": ["requirepass @@", "token: '@@'"] } """, "hunter2")]
    [InlineData(""" "shell": "PGPASSWORD=@@ exec \"$@\"", /* ü @@ */ "ready": { "send": "AUTH @@\r\n" } """, "hunter2")]
    public void A_password_becomes_a_placeholder_and_all_else_stays_as_it_was_written(string part, string secret)
    {
        var text = $$"""{ "promises": "nothing", "client": "resp", "start": { "program": "x", {{part}}, } }""";
        var system = Read(text.Replace("@@", secret, StringComparison.Ordinal));
        Assert.Equal(text.Replace("@@", Hidden, StringComparison.Ordinal), system.File.Text);
        Assert.Equal($"bad line '{Hidden}'", system.Redact($"bad line '{secret}'"));
    }

    [Theory]
    [InlineData("\"redis\"")]
    [InlineData("123456")]
    [InlineData("\"a\\u0041\\\"\"")]
    public void A_password_of_the_client_is_left_out_and_the_copy_names_the_variable_that_gives_it(string json)
    {
        const string text = """{ "like": "redis", "client": { "settings": { "Password": @@ } } }""";
        var copy = Read(text.Replace("@@", json, StringComparison.Ordinal)).File.Text!;
        Assert.Equal(text.Replace("@@", $"\"{Hidden}\"", StringComparison.Ordinal), copy);
        Assert.Contains("TESTBED_SECRET_1", Assert.Throws<UsageException>(() => Read(copy)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(SystemFileTests.Shipped), MemberType = typeof(SystemFileTests))]
    public void A_description_without_secrets_is_copied_as_it_is(string name)
    {
        Assert.True(ExternalSystems.Find(name)!.File.Secrets.Redactor.IsEmpty);
        Assert.Equal(ExternalSystems.TextOf(name), ExternalSystems.Find(name)!.File.Text);
    }

    [Fact]
    public void A_variable_reaches_the_node_and_neither_the_copy_nor_the_logs()
    {
        const string text = """
            { "promises": "nothing", "client": "resp",
              "start": { "program": "x", "arguments": "-a {env:SECRETS_TEST} {{env:SECRETS_TEST}}" } }
            """;
        Environment.SetEnvironmentVariable("SECRETS_TEST", "it's {port}");
        using var directory = new ScratchDirectory();
        File.WriteAllText(directory.In("n0.log"), "started\nx -a 'it'\\''s {port}'\nit's {port} is wrong\n");
        var system = Read(text);
        system.File.Secrets.Redactor.RedactLogs(directory.FullPath);

        Assert.Equal(["-a", "it's {port}", "{env:SECRETS_TEST}"], system.Launcher.Arguments(SystemFileTests.Start(0, "memory")));
        Assert.Equal(text, system.File.Text);
        Assert.Equal(
            ["started", "x -a '{env:SECRETS_TEST}'", "{env:SECRETS_TEST} is wrong"],
            File.ReadAllLines(directory.In("n0.log")));
    }

    [Theory]
    [InlineData(""" "client": { "settings": { "password": "@@" } } """, "SECRETS_TEST_A", true)]
    [InlineData(""" "start": { "arguments": ["--requirepass", "@@"] } """, "SECRETS_TEST_B", true)]
    [InlineData(""" "start": { "arguments": ["redis://me:@@@{host}"] } """, "SECRETS_TEST_C", true)]
    [InlineData(""" "start": { "files": { "a.conf": "masterauth @@" } } """, "SECRETS_TEST_D", true)]
    [InlineData(""" "start": { "arguments": ["-a", "@@"] } """, "SECRETS_TEST_PW", true)]
    [InlineData(""" "start": { "arguments": ["--loglevel", "@@"] } """, "SECRETS_TEST_LEVEL", false)]
    public void A_short_value_is_looked_for_in_files_if_its_variable_is_named_or_used_as_a_password(
        string part, string variable, bool isSecret)
    {
        Environment.SetEnvironmentVariable(variable, "notice");
        var text = $$"""{ "like": "redis", {{part}} }""".Replace("@@", $"{{env:{variable}}}", StringComparison.Ordinal);

        Assert.Equal(isSecret, SystemFile.Read("mine", text).Secrets.AreIn("user default on >notice"));
    }

    [Fact]
    public void A_variable_that_holds_a_count_garbles_no_message()
    {
        Environment.SetEnvironmentVariable("SECRETS_TEST_COUNT", "3");
        var system = Read("""
            { "promises": "nothing", "client": "resp", "start": { "program": "x", "arguments": "{env:SECRETS_TEST_COUNT}" } }
            """);
        Assert.Equal("all 3,967 operations", system.Redact("all 3,967 operations"));
    }

    [Fact]
    public void The_copy_is_as_private_as_the_original()
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Skip("files of Windows have no mode");
            return;
        }

        const UnixFileMode mine = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        using var directory = new ScratchDirectory();
        File.WriteAllText(directory.In("mine.json"), """{ "like": "etcd" }""");
        File.SetUnixFileMode(directory.In("mine.json"), mine);
        ExternalSystems.Load(directory.In("mine.json")).File.Save(directory.In("copy.json"));
        Assert.Equal(mine, File.GetUnixFileMode(directory.In("copy.json")));
    }

    private static ExternalSystem Read(string text) => new(SystemFile.Read("mine", text));
}
