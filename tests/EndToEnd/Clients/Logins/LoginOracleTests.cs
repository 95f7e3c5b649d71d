using Testbed.Clients;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Tests.EndToEnd.Harness;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients.Logins;

/// <summary>
/// Compares Testbed's logins with those of each store's own tool. The tests change this process's environment, which
/// drivers read too, so they must not run beside others.
/// </summary>
public sealed class LoginOracleTests : IDisposable
{
    private const string PostgresSession = "SELECT concat_ws(' ', inet_server_addr(), inet_server_port(), current_user, "
        + "current_database(), client_dn, coalesce(version, 'plain')) FROM pg_stat_ssl WHERE pid = pg_backend_pid()";

    private const string MariaDbSession = "SELECT CONCAT_WS(' ', CURRENT_USER(), DATABASE(), IF(variable_value = '', 'plain', "
        + "variable_value)) FROM information_schema.session_status WHERE variable_name = 'SSL_VERSION'";

    private readonly LoginFiles _files = new();
    private readonly Oracle _oracle = new();
    private readonly Dictionary<string, string> _before = Variables();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        SetVariables(_before);
        _files.Dispose();
    }

    [Fact, ProcessLane]
    public async Task Testbed_gets_the_session_that_psql_gets_and_none_that_psql_refuses()
    {
        string[] hba =
        [
            "host all,replication postgres 127.0.0.0/8 trust", "host all trusted 127.0.0.0/8 trust",
            "host all ann 127.0.0.0/8 scram-sha-256", "hostssl all encrypted 127.0.0.0/8 scram-sha-256",
            "hostssl all holder 127.0.0.0/8 cert", "host all plain 127.0.0.0/8 password",
        ];
        _files.Write("hba", string.Join('\n', hba));
        await using var cluster = await StartAsync("postgres", 2, $$"""
            "levels": { "os": "-c listen_addresses=127.0.0.1,127.0.0.2 -c ssl_key_file=../key -c ssl_ca_file={{_files["ours"]}} -c hba_file={{_files["hba"]}}" },
            "start": { "shell": "chmod 600 key; exec \"$@\"", "files": { {{_files.KeyEntry}} } }
            """);

        // Only the primary offers TLS, and nothing listens on the last port.
        var primary = cluster.Addresses[0];
        var dead = StartedNode.FreeAddresses(1)[0];
        string[] ports = [.. Enumerable.Repeat(primary, 8).Concat([cluster.Addresses[1], dead]).Select(PortOf)];
        var roles = "ann encrypted holder trusted plain".Split(' ').Select(name => $"CREATE ROLE {name} LOGIN PASSWORD '{PsqlCase.Password}'");
        await AskAsync(ClientKind.Postgres, primary, ["SET synchronous_commit = remote_apply", .. roles]);
        _files.Write("pgpass", "*:*:*:*:" + PsqlCase.Password);

        // Debian's psql on the PATH is a slow wrapper.
        var versions = Directory.Exists("/usr/lib/postgresql") ? Directory.GetDirectories("/usr/lib/postgresql") : [];
        var psql = versions.Select(version => version + "/bin/psql").Where(File.Exists).Max() ?? Installed.Program("psql");
        foreach (var certificate in LoginFiles.OfServers)
        {
            await ShowCertificateAsync(primary, certificate);
            await _oracle.DrawAsync(certificate == "right" ? 60 : 20,
                random => CompareAsync(psql, new PsqlCase(random, _files, ports), certificate, PortOf(primary)));
        }

        _oracle.AssertAgreement(leastOfEach: 30);
        await ShowCertificateAsync(primary, "right");
        await NewerVariablesWorkAsync(primary, dead);
    }

    [Fact, ProcessLane]
    public async Task Testbed_gets_no_session_that_the_mariadb_tool_refuses()
    {
        _files.Copy("right", "shown");
        await using var cluster = await StartAsync("mariadb", 1, $$"""
            "levels": { "os": "--ssl-cert={{_files["shown"]}} --ssl-key={data}/key --ssl-ca={{_files["ours"]}}" },
            "start": { "files": { {{_files.KeyEntry}} } }
            """);
        var server = cluster.Addresses[0];
        var grants = "NONE SSL X509".Split(' ')
            .Select(need => $"GRANT ALL ON test.* TO {need}_user@'127.0.0.1' IDENTIFIED BY 'a@b' REQUIRE {need}");
        await AskAsync(ClientKind.MySql, server, [.. grants]);
        foreach (var certificate in LoginFiles.OfServers)
        {
            _files.Copy(certificate, "shown");
            await AskAsync(ClientKind.MySql, server, "FLUSH SSL");
            await _oracle.DrawAsync(8, random => CompareWithMariaDbAsync(random, PortOf(server), certificate));
        }

        _oracle.AssertAgreement(leastOfEach: 8);
    }

    [Fact, ProcessLane]
    public async Task Testbed_gets_no_session_that_redis_cli_refuses()
    {
        RealStore.Require("redis-server", "redis-server");
        var addresses = StartedNode.FreeAddresses(2);
        using var server = new RealStore("redis-server", "--bind", "127.0.0.1", "--save", "",
            "--port", PortOf(addresses[0]), "--tls-port", PortOf(addresses[1]), "--tls-cert-file", _files["right"],
            "--tls-key-file", _files["key"], "--tls-ca-cert-file", _files["ours"], "--tls-auth-clients", "optional",
            "--requirepass", "a@b", "--user", "ann", "on", ">hers", "~*", "+@all");
        foreach (var certificate in LoginFiles.OfServers)
        {
            await UntilAsync(async () => "OK" == (await Login.OfToolAsync("redis-cli",
                "-u", $"redis://ann:hers@{addresses[0]}", "config", "set", "tls-cert-file", _files[certificate])).Session);
            await _oracle.DrawAsync(8, random => CompareWithRedisAsync(random, addresses, certificate));
        }

        _oracle.AssertAgreement(leastOfEach: 8);
    }

    private static string PortOf(string address) => address.Split(':')[1];

    private static Dictionary<string, string> Variables() => Environment.GetEnvironmentVariables().Keys.Cast<string>()
        .Where(name => name == "HOME" || name.StartsWith("PG", StringComparison.Ordinal))
        .ToDictionary(name => name, name => Environment.GetEnvironmentVariable(name)!);

    private static void SetVariables(Dictionary<string, string> values)
    {
        foreach (var name in Variables().Keys.Union(values.Keys))
        {
            Environment.SetEnvironmentVariable(name, values.GetValueOrDefault(name));
        }
    }

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var polls = 0; !await holds(); polls++)
        {
            Assert.True(polls < 1200, "the server does not take its new certificate");
            await poll.WaitForNextTickAsync(Cancel);
        }
    }

    /// <summary>Runs statements as the administrator, and returns the last response.</summary>
    private static async Task<string> AskAsync(ClientKind kind, string node, params string[] statements)
    {
        using var queries = kind.OpenQueries!(new ExternalClientOptions { Nodes = [node], Seed = 1 });
        var response = "";
        foreach (var statement in statements)
        {
            response = await queries.QueryAsync(statement, Cancel);
        }

        return response;
    }

    private static Task<Login> PostgresLoginAsync(string text) =>
        Login.OfTestbedAsync("postgres", ClientKind.Postgres, text, PostgresSession);

    private async Task ShowCertificateAsync(string node, string certificate)
    {
        SetVariables(new() { ["HOME"] = _files["nowhere"] });
        await AskAsync(ClientKind.Postgres, node,
            "ALTER SYSTEM SET ssl = on", $"ALTER SYSTEM SET ssl_cert_file = '{_files[certificate]}'", "SELECT pg_reload_conf()");
        await UntilAsync(async () => await AskAsync(ClientKind.Postgres, node, "SHOW ssl_cert_file") == _files[certificate]);
    }

    private async Task CompareAsync(string psql, PsqlCase login, string certificate, string tlsPort)
    {
        var home = "home-" + Guid.NewGuid();
        foreach (var (path, content) in login.Home)
        {
            var isOpen = content.StartsWith("open-", StringComparison.Ordinal);
            var text = File.ReadAllText(_files[content.Replace("open-", "", StringComparison.Ordinal)]);
            _files.Write($"{home}/{path}", text, isOpen ? LoginFiles.Public : LoginFiles.Private);
        }

        SetVariables(new(login.Variables) { ["HOME"] = _files[home] });
        Task<Login> AskPsqlAsync(string? mode) => Login.OfToolAsync(psql, "-XAtw", "-d", login.Text(mode), "-c", PostgresSession);
        var asking = AskPsqlAsync(null);
        var testbed = await PostgresLoginAsync(login.Text());
        var tool = await asking;

        // docs/reference/connection-strings.md lists these differences.
        var fellBack = login.Mode != "disable" && tool.Session?.Split(' ') is [_, var port, .., "plain"] && port == tlsPort;
        var hasOnlyFiles = login.Mode is null && login.Options.Keys.Any(name => name is "sslrootcert" or "sslcert");
        var mayRefuse = fellBack || hasOnlyFiles || login.HasOpenKey || login.Home.ContainsKey(".postgresql/root.crl");
        var label = $"certificate {certificate}: {login}";
        _oracle.Compare(label, tool, testbed, mayRefuse);
        if (testbed.Session is not null)
        {
            var isTrue = testbed.Words switch
            {
                "TLS, verified" => (await AskPsqlAsync("verify-full")).Session == testbed.Session,
                "TLS, issuer verified" => (await AskPsqlAsync("verify-ca")).Session == testbed.Session,
                _ => testbed.Session.EndsWith(" plain", StringComparison.Ordinal) == (testbed.Words == "not encrypted"),
            };
            _oracle.Require(isTrue, $"{label}\n  is wrongly called '{testbed.Words}'");
        }
    }

    /// <summary>Tries values from libpq 16, for which the installed psql may be too old.</summary>
    private async Task NewerVariablesWorkAsync(string server, string dead)
    {
        (string Methods, string Admitted)[] cases =
            [("scram-sha-256", "ann"), ("!none,!scram-sha-256", "plain"), ("none,password", "trusted plain")];
        foreach (var (methods, admitted) in cases)
        {
            Environment.SetEnvironmentVariable("PGREQUIREAUTH", methods);
            foreach (var user in (string[])["ann", "trusted", "plain"])
            {
                var login = await PostgresLoginAsync($"postgres://{user}:{PsqlCase.Password}@{server}/postgres");
                Assert.True(admitted.Split(' ').Contains(user) == login.Session is not null, $"{methods} {user}: {login}");
            }
        }

        // Only a new process reads SSL_CERT_FILE, which makes the server's authority stand for a public one.
        _files.Copy("other", "home/.postgresql/root.crt");
        SetVariables(_before);
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            [
                "run", "--nodes", $"postgres://postgres@{dead},{server}/postgres", "--results", _files["results"],
                .. "--duration 1s --warmup 0s --records 5 --rate 20 --timeout 10s --max-lag 10s --no-report".Split(' '),
            ],
            ("SSL_CERT_FILE", _files["ours"]), ("PGSSLROOTCERT", "system"), ("HOME", _files["home"]));
        Assert.True(exitCode == 0, output + error);
        Assert.Matches(@"TLS,\s+verified", output);
        Assert.Matches($@"{dead}\s+is\s+left\s+out", output + error);
    }

    private async Task CompareWithMariaDbAsync(Random random, string port, string certificate)
    {
        var host = random.OneOf("localhost", "127.0.0.1");
        var user = random.OneOf("NONE_user", "SSL_user", "X509_user");
        var password = random.Percent(90) ? "a@b" : "mistaken";
        var authority = "ssl-ca=" + _files[random.OneOf("ours", "ours", "other")];
        var (options, flags) = random.OneOf(
            ("ssl-mode=DISABLED", "--skip-ssl"),
            ("ssl-mode=PREFERRED", "--ssl --skip-ssl-verify-server-cert"),
            ("ssl-mode=REQUIRED", "--ssl --skip-ssl-verify-server-cert"),
            ($"ssl-mode=REQUIRED&{authority}", $"--{authority} --skip-ssl-verify-server-cert"),
            ($"ssl-mode=VERIFY_CA&{authority}", $"--{authority} --skip-ssl-verify-server-cert"),
            ($"ssl-mode=VERIFY_IDENTITY&{authority}", $"--{authority} --ssl-verify-server-cert"),
            ($"ssl_verify_identity=true&{authority}", $"--{authority} --ssl-verify-server-cert"),
            ("ssl-mode=VERIFY_IDENTITY", "--ssl --ssl-verify-server-cert"));
        string[] more = flags == "--skip-ssl" ? [] : random.OneOf<string[]>(
            [], ["tls-version=TLSv1.2"], ["ssl-cert=" + _files["holder"], "ssl-key=" + _files["key"]]);
        var url = $"mysql://{user}:{Uri.EscapeDataString(password)}@{host}:{port}/test?{string.Join('&', [options, .. more])}";

        var tool = await Login.OfToolAsync(Installed.Program("mariadb"),
        [
            "--no-defaults", "--protocol=tcp", "-NB", "-h", host, "-P", port, "-u", user, "-p" + password,
            .. flags.Split(' '), .. more.Select(option => "--" + option), "-e", MariaDbSession, "test",
        ]);
        var testbed = await Login.OfTestbedAsync("mariadb", ClientKind.MySql, url, MariaDbSession);

        // The tool's flags for an authority check nothing in some versions, so Testbed may refuse a bad certificate.
        var isGood = certificate is "right" or "chained" && authority.EndsWith("ours", StringComparison.Ordinal);
        _oracle.Compare($"certificate {certificate}: {url}", tool, testbed, !isGood && options.Contains(authority, StringComparison.Ordinal));
        RequireTrueClaim(url, testbed, certificate, host, authority);
    }

    private async Task CompareWithRedisAsync(Random random, string[] addresses, string certificate)
    {
        var host = random.OneOf("localhost", "127.0.0.1");
        var usesTls = random.Percent(85);
        var login = random.OneOf("ann:hers@", "ann:hers@", "a%40b@", "default:a%40b@", "ann:a%40b@", "");
        var url = $"{(usesTls ? "rediss" : "redis")}://{login}{host}:{PortOf(addresses[usesTls ? 1 : 0])}/{random.Next(3)}";
        var authority = _files[random.OneOf("ours", "ours", "other")];
        var (options, flags) = !usesTls ? ("", "") : random.OneOf(
            ("", ""), ("?ssl_cert_reqs=none", "--insecure"), ($"?ssl_ca_certs={authority}", $"--cacert {authority}"),
            ($"?ssl_ca_certs={authority}&ssl_check_hostname=false", $"--cacert {authority}"));

        var tool = await Login.OfToolAsync("redis-cli",
            ["-e", "-u", url, .. flags.Split(' ', StringSplitOptions.RemoveEmptyEntries), "client", "info"]);
        var testbed = await Login.OfTestbedAsync("redis", ClientKind.Resp, url + options, "CLIENT INFO");

        // redis-cli never checks the server's name.
        var checksName = options.EndsWith(authority, StringComparison.Ordinal);
        _oracle.Compare($"certificate {certificate}: {url}{options}", Essence(tool), Essence(testbed),
            mayRefuse: checksName && !Names(certificate, host));
        RequireTrueClaim(url + options, testbed, certificate, host, authority);

        static Login Essence(Login login) => login.Session is null ? login : login with
        {
            Session = string.Join(' ', login.Session.Split(' ').Where(field => field.Split('=')[0] is "laddr" or "db" or "user")),
        };
    }

    private static bool Names(string certificate, string host) =>
        certificate is not ("misnamed" or "misaddressed") && (certificate != "common-name" || host == "localhost");

    private void RequireTrueClaim(string url, Login login, string certificate, string host, string authority)
    {
        var issuer = certificate == "foreign" ? "other" : "ours";
        var isIssued = authority.EndsWith(issuer, StringComparison.Ordinal) && certificate is not ("expired" or "for-clients");
        var isTrue = login.Words switch
        {
            "TLS, verified" => isIssued && Names(certificate, host),
            "TLS, issuer verified" => isIssued,
            _ => true,
        };
        _oracle.Require(isTrue, $"certificate {certificate}: {url} is wrongly called '{login.Words}'");
    }

    private Task<Cluster> StartAsync(string store, int nodes, string keys)
    {
        StoreContractTests.Require(store);
        _files.Write("store.json", $$"""{ "like": "{{store}}", {{keys}} }""");
        var options = new ClusterOptions
        {
            Strategy = "store", System = ExternalSystems.Load(_files["store.json"]), Nodes = nodes, Seed = 1,
            Durability = Durability.Os, LogDirectory = _files["logs"], DataDirectory = _files["data"],
        };
        return Cluster.StartAsync(options, each => new ProcessHost(each), Cancel);
    }
}
