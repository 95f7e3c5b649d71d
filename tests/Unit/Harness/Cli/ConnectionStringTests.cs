using System.Collections;
using System.Text.Json;
using CsCheck;
using Testbed.Clients;
using Testbed.Clients.Urls;
using Testbed.Harness.Runs;
using Testbed.Harness.Systems.External;

namespace Testbed.Tests.Unit.Cli;

/// <summary>URLs, YCSB's logins and client settings. The runs are only captured, so no host is contacted.</summary>
public sealed class ConnectionStringTests : IDisposable
{
    private const string Password = "example-Pw";

    private readonly CliRun _cli = new();

    public void Dispose() => _cli.Dispose();

    [Theory]
    [InlineData("redis://h", "redis h:6379")]
    [InlineData("REDIS://pw@[::1]", "redis [::1]:6379 password=pw")]
    [InlineData("rediss://u:p%40w@h:1/2", "redis h:1 database=2 password=p@w tls=true user=u")]
    [InlineData("postgres://u:a@b/c#d@h,i:1/app", "postgres h:5432,i:1 database=app password=a@b/c#d tls=prefer user=u")]
    [InlineData("postgresql://h:1?user=u@x&sslmode=require", "postgres h:1 tls=true tls_verify=none user=u@x")]
    [InlineData("postgres://h?sslmode=require&sslrootcert=/ca", "postgres h:5432 tls=true tls_ca=/ca tls_verify=ca")]
    [InlineData("jdbc:postgresql://h/d?password=a+b&ssl=false", "postgres h:5432 database=d password=a b tls=false")]
    [InlineData("postgres://h?sslmode=require --client-setting tls_ca=/ca",
        "postgres h:5432 tls=true tls_ca=/ca tls_verify=ca")]
    [InlineData("mysql://h?ssl-mode=REQUIRED&ssl-ca=/ca --client-setting tls_verify=none",
        "mariadb h:3306 tls=true tls_ca=/ca tls_verify=none")]
    [InlineData("mongodb://h?tlsAllowInvalidHostnames=true&tlsAllowInvalidCertificates=true",
        "mongodb h:27017 tls=true tls_verify=none")]
    [InlineData("mongodb://h?tlsAllowInvalidHostnames=true", "mongodb h:27017 tls=true tls_verify=ca")]
    [InlineData("jdbc:mysql://h/d?useSSL=false", "mariadb h:3306 database=d tls=false")]
    [InlineData("mysql://u@h?ssl-mode=VERIFY_IDENTITY", "mariadb h:3306 tls=true tls_verify=full user=u")]
    [InlineData("mongodb://[::1]:1,h?w=1&retryWrites=false", "mongodb [::1]:1,h:27017 write_concern=1")]
    [InlineData("mongodb://u:p@h/d", "mongodb h:27017 auth_database=d database=d password=p user=u")]
    [InlineData("mongodb://u:p@h/d?authSource=a", "mongodb h:27017 auth_database=a database=d password=p user=u")]
    [InlineData("mongodb://h?w=1 --client-setting writeConcern=2", "mongodb h:27017 write_concern=2")]
    [InlineData("redis://h --system valkey -p redis.password=p -p db.user=u", "valkey h:6379 password=p")]
    [InlineData("postgres://h -p pg.sslmode=verify-full", "postgres h:5432 tls=true tls_verify=full")]
    [InlineData("h,10.0.0.1 --system etcd --cluster attach", "etcd h:2379,10.0.0.1:2379")]
    public async Task The_nodes_give_the_store_its_addresses_and_the_clients_settings(string nodes, string expected)
    {
        Assert.Equal(expected, await ConnectionOfAsync("run --nodes " + nodes));
    }

    [Theory]
    [InlineData("db.url=jdbc:mysql://h/d\r\ndb.user = u\r\ndb.passwd: p", "mariadb h:3306 database=d password=p tls=prefer user=u")]
    [InlineData("pg.url=postgres://h\npg.sslmode=verify-full", "postgres h:5432 tls=true tls_verify=full")]
    [InlineData("pg.host=h\npg.sslmode=require\npg.tls_ca=/ca", "postgres h:5432 tls=true tls_ca=/ca tls_verify=ca")]
    [InlineData("redis.host=h\nredis.port=1\nredis.password=", "redis h:1")]
    [InlineData("mongodb.url=mongodb://h/ycsb?w=1", "mongodb h:27017 database=ycsb write_concern=1")]
    public async Task The_login_in_a_YCSB_file_applies_only_if_the_user_attaches(string login, string expected)
    {
        await File.WriteAllTextAsync(
            Path.Combine(_cli.DirectoryPath, "login"), "recordcount=5\n" + login, TestContext.Current.CancellationToken);

        foreach (var files in (string[])["-P login", "-P a -P login"])
        {
            Assert.Equal("ecc ", await ConnectionOfAsync($"run --strategy ecc {files}"));
            Assert.Equal(expected, await ConnectionOfAsync($"run {files} --cluster attach"));
            var (workload, warnings) = WorkloadChoice.Resolve(_cli.Captured!, _cli.DirectoryPath);
            Assert.Equal(5, workload.RecordCount);
            Assert.DoesNotContain(warnings, warning => warning.Contains("no effect", StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("run --nodes mongodb+srv://u:example-Pw@a.b.invalid/?retryWrites=true&w=majority&appName=a",
        "change retryWrites=true to retryWrites=false")]
    [InlineData("run --cluster attach -p pg.url=postgres://h -p pg.sslmode=allow", "'pg.sslmode=allow'")]
    [InlineData("run --nodes postgres://h?sslmode=disable -p pg.sslmode=require", "'pg.sslmode=require' contradicts")]
    [InlineData("run --nodes postgres://u:a?example-Pw=b@h", "percent-encode")]
    [InlineData("run --nodes postgres://u:1?sslmode=example-Pw@h", "percent-encode")]
    [InlineData("run --nodes redis://a@b?c=d&example-Pw@h", "percent-encode")]
    [InlineData("run --nodes postgres://h:1?user=u@x&connect_timeout=1", "'connect_timeout'")]
    [InlineData("run postgres://u:a?x=example-Pw@h", "unexpected argument")]
    [InlineData("run --nodes mysql://h --system etcd", "is for MySQL or MariaDB")]
    [InlineData("run --nodes mysql://h --client-setting wait=1", "client of MySQL or MariaDB")]
    [InlineData("run --nodes mysql://h --system mariadb --client-setting wait=1", "client of mariadb has")]
    [InlineData("run --nodes mysql:///d", "as in mysql://")]
    [InlineData("run --nodes postgres://h?connect_timeout=1&sslpassword=example-Pw", "'connect_timeout', 'sslpassword'")]
    [InlineData("run --nodes postgres://h?ssl=true&sslmode=disable", "contradicts")]
    [InlineData("run --nodes postgres://u:example-Pw@/db", "Unix sockets")]
    [InlineData("run --nodes mongodb://u:example-Pw?a=b@h", "percent-encode")]
    [InlineData("run --nodes jdbc:oracle:thin:u/example-Pw@h", "not supported")]
    [InlineData("run --nodes Host=h;Password=example-Pw", "as a URL")]
    [InlineData("run --nodes jdbc:mysql://h/d;user=u;Password=example-Pw", "misplaced")]
    [InlineData("run --nodes postgres://h/d&password=example-Pw", "misplaced")]
    [InlineData("run --nodes postgres://h/d?user=u?password=example-Pw", "misplaced")]
    [InlineData("run --nodes h:2181/app", "chroot")]
    [InlineData("run --nodes h --cluster attach", "no port")]
    [InlineData("run --nodes redis://:example-Pw@h --system etcd", "omit --system")]
    [InlineData("run --nodes redis://h --cluster docker", "omit --cluster")]
    [InlineData("run --nodes redis://:{env:TESTBED_UNSET}@h", "set the environment variable TESTBED_UNSET")]
    [InlineData("run --nodes redis://h --client-setting pasword=example-Pw", "did you mean password?")]
    [InlineData("run --system mongodb --setting write_concern=1", "use --client-setting")]
    [InlineData("run --system mysql", "did you mean mariadb?")]
    [InlineData("run --system redis://:example-Pw@h", "not a known store")]
    [InlineData("run redis://:example-Pw@h", "unexpected argument")]
    [InlineData("run --cluster attach -p redis.host=h -p mongodb.url=mongodb://h", "choose a store")]
    [InlineData("gate --baseline git:main --nodes redis://:example-Pw@h", "starts its own nodes")]
    public async Task A_refusal_names_the_cause_and_no_password(string line, string cause)
    {
        Assert.Equal(64, await _cli.Run(line.Split(' ')));
        Assert.Contains(cause, _cli.ErrorLines[0], StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain(Password, _cli.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--nodes=postgres://u:example-Pw@h")]
    [InlineData("-p db.url=postgres://u:a?x=example-Pw@h")]
    [InlineData("--nodes redis://example-Pw@h --label redis://example-Pw@h")]
    [InlineData("--nodes jdbc:mysql://h?password=example-Pw&user=u")]
    [InlineData("--system redis --client-setting=password=a&example-Pw --client-setting sentinel_password=example-Pw")]
    [InlineData("-p db.passwd=example-Pw -p mongodb.url=mongodb://u:example-Pw@h -p s3.secretKey=example-Pw")]
    public async Task The_manifest_holds_no_password_wherever_it_was_given(string options)
    {
        _ = await ConnectionOfAsync("run " + options);
        var run = _cli.Captured!;

        var workload = WorkloadChoice.Resolve(run, _cli.DirectoryPath).Spec;
        var saved = JsonSerializer.Serialize(RunManifest.Build(run, "id", DateTimeOffset.UnixEpoch, workload, ""));

        Assert.DoesNotContain(Password, saved, StringComparison.Ordinal);
        Assert.Contains(Passwords.Placeholder, saved, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("autocommit=0", true)]
    [InlineData("a='b',%20AutoCommit%20=%20OFF", true)]
    [InlineData("a='b,autocommit=0',autocommit=on", false)]
    public void Session_variables_that_turn_autocommit_off_are_refused_by_name(string variables, bool isRefused)
    {
        var settings = StoreUrl.Parse("mysql://h?sessionVariables=" + variables).Settings;
        var options = new ExternalClientOptions { Nodes = ["h:1"], Seed = 0, Settings = settings };

        var error = Record.Exception(() => ClientKind.MySql.OpenQueries!(options).Dispose());

        Assert.Equal(isRefused ? true : null, error?.Message.Contains("'autocommit'", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Variables_that_hold_a_password_are_not_recorded()
    {
        _ = await ConnectionOfAsync("run --nodes redis://:example-Pw@h");
        var variables = new Hashtable
        {
            ["TESTBED_PASSWORD"] = "a", ["TESTBED_SECRET_1"] = "b", ["TESTBED_URL"] = "redis://:c@h",
            ["TESTBED_MINE"] = Password, ["TESTBED_KERNEL"] = "scalar",
        };

        Assert.Equal(["TESTBED_KERNEL"], RunEnvironment.Of(variables, _cli.Captured!).Keys);
    }

    [Fact]
    public void Any_password_reaches_the_client_unchanged_and_is_hidden_whole() =>
        Gen.String[Gen.Char["ab1@:/#?&{} ,é"], 1, 8].Where(text => !$":{text}".Contains("://", StringComparison.Ordinal)).Sample(
            password =>
            {
                foreach (var typed in (string[])[password, Uri.EscapeDataString(password)])
                {
                    var url = $"redis://u:{typed}@h:1/0";
                    var system = (ExternalSystem)ExternalSystems.Find("redis")!.WithClient(StoreUrl.Parse(url).Settings);

                    Assert.Equal(password, system.File.Client.Expand(system.Values([]), "password")["password"]);
                    Assert.Equal("redis://u:{env:TESTBED_PASSWORD}@h:1/0", Passwords.Hide(url));
                }
            },
            iter: 200, threads: 1);

    private async Task<string> ConnectionOfAsync(string line)
    {
        Assert.True(await _cli.Run(line.Split(' ')) == 0, _cli.Error);
        var run = _cli.Captured!;
        var settings = run.ClientSettings.OrderBy(each => each.Key, StringComparer.Ordinal);
        return string.Join(' ', [run.Strategy, string.Join(',', run.AttachTo), .. settings.Select(each => $"{each.Key}={each.Value}")]);
    }
}
