using System.Collections;
using System.Text;
using System.Text.Json;
using CsCheck;
using Testbed.Clients;
using Testbed.Clients.Urls;
using Testbed.Harness.Cli;
using Testbed.Harness.Options;
using Testbed.Harness.Runs;
using Testbed.Harness.Stores.External;
using Testbed.Harness.Stores.Redaction;
using Testbed.Results;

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
    [InlineData("jdbc:postgresql://h/d?password=a+b&ssl=false", "postgres h:5432 database=d password=a b tls=prefer")]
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
    [InlineData("postgres://h?sslmode=require&channel_binding=require", "postgres h:5432 channel_binding=require tls=true tls_verify=none")]
    [InlineData("mongodb://h?readPreference=secondaryPreferred", "mongodb h:27017 read_preference=secondaryPreferred replica_reads=true")]
    [InlineData("etcd://u:p@h,i:1", "etcd h:2379,i:1 password=p user=u")]
    [InlineData("nats://t@h,nats://t@i:1", "nats h:4222,i:1 password=t")]
    [InlineData("postgresql+asyncpg://h/d?ssl=require&pool=5", "postgres h:5432 database=d tls=true tls_verify=none")]
    [InlineData("postgres:///d?host=h,i&port=1", "postgres h:1,i:1 database=d tls=prefer")]
    [InlineData("postgres://h?ssl=true", "postgres h:5432 tls=true tls_verify=none")]
    [InlineData("jdbc:postgresql://h?ssl=true", "postgres h:5432 tls=true")]
    [InlineData("postgres://h?sslmode=require&sslaccept=strict&sslcert=/ca", "postgres h:5432 tls=true tls_ca=/ca tls_verify=full")]
    [InlineData("mysql2://h?sslaccept=strict", "mariadb h:3306 tls=true tls_verify=full")]
    [InlineData("mysql://h?ssl={\"rejectUnauthorized\":true}", "mariadb h:3306 tls=true tls_verify=full")]
    [InlineData("jdbc:mysql://h?useSSL=true&serverTimezone=UTC", "mariadb h:3306 tls=prefer")]
    [InlineData("jdbc:mysql://h?useSSL=true&requireSSL=true", "mariadb h:3306 tls=true tls_verify=none")]
    [InlineData("jdbc:mariadb://h?useSSL=true&password=a+b%41", "mariadb h:3306 password=a+b%41 tls=true")]
    [InlineData("rediss://h?ssl_cert_reqs=CERT_NONE", "redis h:6379 tls=true tls_verify=none")]
    [InlineData("mongodb://u:p@h/?retryWrites=true&maxIdleTimeMS=1&appName=@a@",
        "mongodb h:27017 application_name=@a@ password=p user=u")]
    [InlineData("u:p@:/@tcp(h:1)/d?tls=true&parseTime=true", "mariadb h:1 database=d password=p@:/ tls=true tls_verify=full user=u")]
    [InlineData("h,i:1,password=p=,ssl=True,abortConnect=False", "redis h:6380,i:1 password=p= tls=true")]
    [InlineData("Host=h;Username=u;Pwd='a;b';SslMode=VerifyFull --system postgres",
        "postgres h:5432 password=a;b tls=true tls_verify=full user=u")]
    [InlineData("Server=h;Uid=u;SslMode=Require;Pooling=true", "postgres h:5432 tls=true tls_verify=none user=u")]
    [InlineData("Server=h;Uid=u;SslMode=Required", "mariadb h:3306 tls=true tls_verify=none user=u")]
    [InlineData("server=h;port=3306;uid=u", "mariadb h:3306 tls=prefer user=u")]
    [InlineData("Server=h;Port=5432;Database=d --system mariadb", "mariadb h:5432 database=d tls=prefer")]
    [InlineData("postgres://h:1/d?port=2", "postgres h:2 database=d tls=prefer")]
    [InlineData("postgres://h:1?host=g", "postgres g:1 tls=prefer")]
    [InlineData("postgresql+psycopg2://u@/d?host=a:1&host=b:2", "postgres a:1,b:2 database=d tls=prefer user=u")]
    [InlineData("r2dbc:pool:postgresql://h?ssl=true&maxSize=9", "postgres h:5432 tls=true")]
    [InlineData("jdbc:aws-wrapper:postgresql://h?loggerLevel=OFF&ssl=true", "postgres h:5432 tls=true")]
    [InlineData("pgx5://h?pool_max_conn_lifetime=1h&ssl_min_protocol_version=TLSv1.3", "postgres h:5432 tls=prefer tls_min_version=1.3")]
    [InlineData("postgres://h?sslrootcert=system", "postgres h:5432 tls=true tls_ca=system tls_verify=full")]
    [InlineData("pgsql:host=h;port=1;dbname=d;password=p", "postgres h:1 database=d password=p tls=prefer")]
    [InlineData("mysql:host=h;dbname=d;charset=utf8mb4", "mariadb h:3306 database=d tls=prefer")]
    [InlineData("DATABASE_URL=postgres://u:p@h/d", "postgres h:5432 database=d password=p tls=prefer user=u")]
    [InlineData("REDIS_URL=\"redis://h/1\"", "redis h:6379 database=1")]
    [InlineData("Server=h;Port=6543;Uid=u", "postgres h:6543 tls=prefer user=u")]
    [InlineData("mysql://u:p@tcp(h:1)/d", "mariadb h:1 database=d password=p tls=prefer user=u")]
    [InlineData("jdbc:mariadb:sequential://h,i?createDatabaseIfNotExist=true", "mariadb h:3306,i:3306 tls=prefer")]
    [InlineData("jdbc:mysql://h?sslMode=VERIFY_IDENTITY&enabledTLSProtocols=TLSv1.2,TLSv1.3",
        "mariadb h:3306 tls=true tls_max_version=1.3 tls_min_version=1.2 tls_verify=full")]
    [InlineData("h,ssl=True,sslProtocols=Tls11|Tls12", "redis h:6380 tls=true tls_max_version=1.2 tls_min_version=1.2")]
    [InlineData("redis-sentinel://p#w@h,i:1/2#m", "redis h:26379,i:1 database=2 password=p#w service=m")]
    [InlineData("rediss-sentinel://h?timeout=1s#m", "redis h:26379 service=m tls=true")]
    [InlineData("etcd://h/bench/", "etcd h:2379 prefix=/bench/")]
    [InlineData("etcd://h?prefix=bench-", "etcd h:2379 prefix=bench-")]
    public async Task The_nodes_give_the_store_its_addresses_and_the_clients_settings(string nodes, string expected)
    {
        Assert.Equal(expected, await ConnectionOfAsync("run --nodes " + nodes));
    }

    [Fact]
    public async Task One_note_lists_the_ignored_options_and_another_the_retries()
    {
        _ = await ConnectionOfAsync("run --nodes mongodb://h/?retryWrites=true&minPoolSize=1&w=1&socketTimeoutMS=5");

        Assert.Collection(_cli.Captured!.Spec.Notes,
            note => Assert.EndsWith("ignored: minPoolSize, socketTimeoutMS", note, StringComparison.OrdinalIgnoreCase),
            note => Assert.StartsWith("retryWrites is turned off", note, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "PGHOST=a,b PGPORT=1 PGUSER=u", "a:1,b:1 user=u")]
    [InlineData("port=2 user=v", "PGHOST=a PGPORT=1 PGUSER=u PGDATABASE=d", "a:2 database=d")]
    [InlineData("host=h", "PGHOST=a PGPORT=1 PGSSLMODE=verify-full", "h:1 tls=true tls_verify=full")]
    [InlineData("host=h sslmode=disable", "PGSSLMODE=verify-full", "h")]
    [InlineData("host=h sslrootcert=/ca", "PGSSLMODE=verify-ca PGSSLROOTCERT=/other", "h tls=true tls_verify=ca")]
    [InlineData("host=h", "PGSSLROOTCERT=/ca", "h tls=prefer tls_ca=/ca")]
    [InlineData("host=h", "PGSERVICE=s", null)]
    [InlineData("host=h sslmode=require", "PGSSLROOTCERT=system", null)]
    [InlineData("host=h sslmode=prefer", "PGSSLROOTCERT=system", null)]
    [InlineData("host=h", "PGSSLCERTMODE=require", null)]
    [InlineData("host=h", "PGSSLMAXPROTOCOLVERSION=TLSv1.1", null)]
    [InlineData("postgres://h,i", "PGPORT=1", "h:5432,i:5432")]
    [InlineData("host=h", "PGGSSENCMODE=require", null)]
    public void Libpqs_variables_fill_in_only_what_is_left_out(string given, string environment, string? added)
    {
        var url = StoreUrl.Parse(given.Length > 0 ? given : "postgres://");
        var values = environment.Split(' ').Select(pair => pair.Split('='))
            .ToDictionary(pair => pair[0], pair => pair[1]);
        var variables = new LibpqVariables(values.GetValueOrDefault);

        if (added is null)
        {
            var refusal = Assert.Throws<FormatException>(() => variables.SettingsBeside(url.Settings));
            Assert.Contains(values.Keys.Single(), refusal.Message, StringComparison.Ordinal);
            return;
        }

        var settings = variables.SettingsBeside(url.Settings).Select(each => $"{each.Key}={each.Value}");
        var hosts = string.Join(',', variables.Complete(url.Hosts));
        Assert.Equal(added, string.Join(' ', [hosts, .. settings.Order(StringComparer.Ordinal)]));
    }

    [Theory]
    [InlineData("h:1,password=ab,Zq7Kw9==")]
    [InlineData("Server=h;Port=5432;Password=ab;Zq7Kw9=cd")]
    public void The_rest_of_a_password_that_contains_the_separator_is_not_quoted(string text)
    {
        var refusal = Assert.Throws<FormatException>(() => StoreUrl.Parse(text));

        Assert.DoesNotContain("Zq7Kw9", refusal.Message, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void Any_password_in_any_form_reaches_the_client_and_only_it_is_hidden() =>
        Gen.String[Gen.Char["ab1@:/#?&=;'\"\\( ,é"], 1, 8].Sample(
            password =>
            {
                var escaped = password.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("'", @"\'", StringComparison.Ordinal);
                List<(string Form, string Typed)> forms =
                [
                    ("host=h password = @@ sslmode=require", $"'{escaped}'"),
                    ("Server=h;Pwd=@@;Ssl Mode=Require", $"\"{password.Replace("\"", "\"\"", StringComparison.Ordinal)}\""),
                ];
                if (!password.StartsWith("//", StringComparison.Ordinal))
                {
                    forms.Add(("u:@@@tcp(h)/d?tls=true", password));
                }

                if (!password.Contains(',', StringComparison.Ordinal) && password.Trim() == password)
                {
                    forms.Add(("h:1,password=@@,ssl=True", password));
                }

                foreach (var (form, typed) in forms)
                {
                    var halves = form.Split("@@", 2);
                    var settings = StoreUrl.Parse(string.Join(typed, halves)).Settings;

                    Assert.Equal([password, "true"], [settings["password"], settings["tls"]]);
                    Assert.Equal(
                        "--nodes=" + string.Join("{env:TESTBED_PASSWORD}", halves), Passwords.Hide("--nodes=" + string.Join(typed, halves)));
                }
            },
            iter: 300, threads: 1);

    [Theory]
    [InlineData("example-Pw", "the server says example-Pw; postgres is up", "the server says @; postgres is up")]
    [InlineData("postgres", "postgres rejects password=postgres", "postgres rejects password=@")]
    public async Task Code_that_knows_nothing_of_passwords_can_neither_print_nor_save_one(
        string password, string text, string expected)
    {
        using var output = new StringWriter();
        var file = Path.Combine(_cli.DirectoryPath, "file");
        var context = new CliContext
        {
            Out = output, Error = output, DirectoryPath = _cli.DirectoryPath,
            Argv = ["run", "--nodes", $"host=h user=u password={password}"],
            Run = (_, view, _) =>
            {
                PartialFile.WriteText(file, Encoding.UTF8.GetBytes(text));
                view.Note(text);
                throw new IOException(text);
            },
        };

        await CliHost.RunAsync(context, TestContext.Current.CancellationToken);

        expected = expected.Replace("@", "{env:TESTBED_PASSWORD}", StringComparison.Ordinal);
        Assert.Equal(2, output.ToString().Split(expected).Length - 1);
        Assert.Equal(expected, await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken));
    }

    [Theory]
    [InlineData("db.url=jdbc:mysql://h/d\r\ndb.user = u\r\ndb.passwd: p", "mariadb h:3306 database=d password=p tls=prefer user=u")]
    [InlineData("pg.url=postgres://h\npg.sslmode=verify-full", "postgres h:5432 tls=true tls_verify=full")]
    [InlineData("pg.host=h\npg.sslmode=require\npg.tls_ca=/ca", "postgres h:5432 tls=true tls_ca=/ca tls_verify=ca")]
    [InlineData("mysql.port=1", "mariadb 127.0.0.1:1 tls=prefer")]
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
            var (workload, warnings) = WorkloadChoice.Resolve(_cli.Captured!.Spec, _cli.DirectoryPath);
            Assert.Equal(5, workload.RecordCount);
            Assert.DoesNotContain(warnings, warning => warning.Contains("no effect", StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("run --nodes mongodb+srv://u:example-Pw@a.b.invalid/?appName=@a@&loadBalanced=true", "'loadBalanced=true'")]
    [InlineData("run --nodes mysql://h?trustCertificateKeyStoreUrl=x", "with ssl-mode=VERIFY_IDENTITY")]
    [InlineData("run --nodes postgres://h?target_session_attrs=standby", "supports only target_session_attrs=any")]
    [InlineData("run --nodes rediss://h?ssl=false", "keep the stricter one")]
    [InlineData("run --nodes h:1,password=a,example-Pw", "with a comma")]
    [InlineData("run --nodes Host=h;Password=a;example-Pw;Port=1", "in quotes")]
    [InlineData("run --nodes u:example-Pw@unix(/s)/d", "Unix sockets")]
    [InlineData("run u:example-Pw@tcp(h)/d", "unexpected argument")]
    [InlineData("run --cluster attach -p db.url=jdbc:mysql://h/d,jdbc:mysql://i/d", "several URLs")]
    [InlineData("run --cluster attach -p redis.host='h'", "in quotes")]
    [InlineData("run --cluster attach -p pg.url=postgres://h -p pg.sslmode=allow", "'pg.sslmode=allow'")]
    [InlineData("run --nodes postgres://h?sslmode=disable -p pg.sslmode=require", "'pg.sslmode=require' contradicts")]
    [InlineData("run --nodes postgres://u:a?example-Pw=b@h", "percent-encode")]
    [InlineData("run --nodes postgres://u:1?sslmode=example-Pw@h", "percent-encode")]
    [InlineData("run --nodes redis://a@b?c=d&example-Pw@h", "percent-encode")]
    [InlineData("run --nodes postgres://h:1?user=u@x&hostaddr=1", "'hostaddr'")]
    [InlineData("run postgres://u:a?x=example-Pw@h", "unexpected argument")]
    [InlineData("run --nodes mysql://h --system etcd", "is for MySQL or MariaDB")]
    [InlineData("run --nodes mysql://h --client-setting wait=1", "client of MySQL or MariaDB")]
    [InlineData("run --nodes mysql://h --system mariadb --client-setting wait=1", "client of mariadb has")]
    [InlineData("run --nodes mysql:///d", "as in mysql://")]
    [InlineData("run --nodes postgres://h?unheard=1&sslpassword=example-Pw", "'unheard', 'sslpassword'")]
    [InlineData("run --nodes postgres://h?ssl=true&sslmode=disable", "contradicts")]
    [InlineData("run --nodes postgres://u:example-Pw@/db", "Unix sockets")]
    [InlineData("run --nodes mongodb://u:example-Pw?a=b@h", "percent-encode")]
    [InlineData("run --nodes jdbc:oracle:thin:u/example-Pw@h", "not supported")]
    [InlineData("run --nodes Host=h;Password=example-Pw", "add --system")]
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
    [InlineData("run --nodes postgres://h?sslmode=verify-ca", "add sslrootcert")]
    [InlineData("run --nodes postgres:///d?host=a&host=b", "repeated 'host'")]
    [InlineData("run --nodes h:1,ssl=True,sslProtocols=Tls11", "neither TLS 1.2 nor")]
    [InlineData("run --nodes pgsql:host=h;password=a;example-Pw", "needs a URL")]
    public async Task A_refusal_names_the_cause_and_no_password(string line, string cause)
    {
        Assert.Equal(64, await _cli.Run(line.Split(' ')));
        Assert.Contains(cause, _cli.ErrorLines[0], StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain(Password, _cli.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("remove", _cli.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--nodes=postgres://u:example-Pw@h")]
    [InlineData("-p db.url=postgres://u:a?x=example-Pw@h")]
    [InlineData("--nodes redis://example-Pw@h --label redis://example-Pw@h")]
    [InlineData("--nodes jdbc:mysql://h?password=example-Pw&user=u")]
    [InlineData("--system redis --client-setting=password=a&example-Pw --client-setting sentinel_password=example-Pw")]
    [InlineData("-p db.passwd=example-Pw -p mongodb.url=mongodb://u:example-Pw@h -p s3.secretKey=example-Pw")]
    [InlineData("--nodes pgsql:host=127.0.0.1;password=example-Pw;dbname=d")]
    [InlineData("--nodes=mysql:password=example-Pw;host=h")]
    [InlineData("--nodes DATABASE_URL='postgres://u:example-Pw@h'")]
    [InlineData("--nodes mysql://u:example-Pw@tcp(h)/d")]
    [InlineData("--nodes redis-sentinel://example-Pw@h?sentinelPassword=example-Pw#m")]
    public async Task The_manifest_holds_no_password_wherever_it_was_given(string options)
    {
        _ = await ConnectionOfAsync("run " + options);
        var run = _cli.Captured!;

        var saved = JsonSerializer.Serialize(RunManifest.Build(run.Plan(), "id", DateTimeOffset.UnixEpoch, ""));

        Assert.DoesNotContain(Password, saved, StringComparison.Ordinal);
        Assert.Contains(Passwords.Placeholder, saved, StringComparison.Ordinal);
    }

    [Fact]
    public void Hiding_the_password_of_a_Sentinel_keeps_the_name_of_its_service() => Assert.Equal(
        $"redis-sentinel://h?sentinelPassword={{{Passwords.Placeholder}}}#main",
        Passwords.Hide("redis-sentinel://h?sentinelPassword=a#b#main"));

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
            ["TESTBED_MINE"] = Password, ["TESTBED_SIMD"] = "scalar",
        };

        Assert.Equal(["TESTBED_SIMD"], _cli.Captured!.Variables.Among(variables).Keys);
    }

    [Fact]
    public void Any_password_reaches_the_client_unchanged_and_is_hidden_whole() =>
        Gen.String[Gen.Char["ab1@:/#?&{} ,é"], 1, 8].Where(text => !$":{text}".Contains("://", StringComparison.Ordinal)).Sample(
            password =>
            {
                foreach (var typed in (string[])[password, Uri.EscapeDataString(password)])
                {
                    var url = $"redis://u:{typed}@h:1/0";
                    var file = ExternalSystems.Find("redis")!.WithClient(StoreUrl.Parse(url).Settings).File!;

                    Assert.Equal(password, file.Client.Expand(file.Values([]), "password")["password"]);
                    Assert.Equal("redis://u:{env:TESTBED_PASSWORD}@h:1/0", Passwords.Hide(url));
                }
            },
            iter: 200, threads: 1);

    private async Task<string> ConnectionOfAsync(string line)
    {
        Assert.True(await _cli.Run(line.Split(' ')) == 0, _cli.Error);
        var run = _cli.Captured!;
        var settings = run.Store.ClientSettings.OrderBy(each => each.Key, StringComparer.Ordinal);
        return string.Join(' ', [run.System.Name, string.Join(',', run.Store.AttachTo), .. settings.Select(each => $"{each.Key}={each.Value}")]);
    }
}
