using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>Real servers with users and mTLS: the right settings work, and each wrong one is named.</summary>
public sealed class SecuredStoreTests : IDisposable
{
    private const string Tls = "tls_ca=server.crt tls_cert=server.crt tls_key=server.key";
    private const string PasswordAdvice = "--client-setting password={env:NAME}";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly byte[] Key = "k"u8.ToArray();

    private readonly ScratchDirectory _files = new();
    private readonly string[] _addresses = StartedNode.FreeAddresses(3);

    public SecuredStoreTests()
    {
        WriteCertificate(In("server"));
        WriteCertificate(In("other"));
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Fact, ProcessLane]
    public async Task Redis_takes_user_password_and_certificate()
    {
        RealStore.Require("redis-server", "redis-server");
        using var server = new RealStore("redis-server", "--bind", "127.0.0.1", "--save", "",
            "--port", _addresses[1].Split(':')[1],
            "--tls-port", _addresses[0].Split(':')[1], "--tls-cert-file", In("server.crt"),
            "--tls-key-file", In("server.key"), "--tls-ca-cert-file", In("server.crt"), "--requirepass", "all",
            "--user", "ann", "on", ">hers", "~*", "&*", "+@all", "--user", "bob", "on", ">his", "~*", "+@all", "-set");
        await using (var client = Connect(ClientKind.Resp, $"{Tls} user=ann password=hers"))
        {
            await ClientContract.HoldsAsync(client, canScan: false);
        }

        var sentinels = $"{Tls} password=all service=main sentinels={_addresses[2]}";
        await File.WriteAllLinesAsync(In("sentinel.conf"),
        [
            "bind 127.0.0.1", "port 0", $"tls-port {_addresses[2].Split(':')[1]}", "requirepass theirs",
            $"tls-cert-file \"{In("server.crt")}\"", $"tls-key-file \"{In("server.key")}\"",
            $"tls-ca-cert-file \"{In("server.crt")}\"", "tls-replication yes",
            $"sentinel monitor main {_addresses[0].Replace(':', ' ')} 1", "sentinel auth-pass main all",
        ], Cancel);
        using var sentinel = new RealStore("redis-server", In("sentinel.conf"), "--sentinel");
        await using (var client = Connect(ClientKind.Resp, sentinels + " sentinel_password=theirs"))
        {
            Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, Key, Timeout)).Outcome);
        }

        await AllAreNamedAsync(ClientKind.Resp,
            (Tls, "NOAUTH"), (Tls, PasswordAdvice), ($"{Tls} password=hers", "WRONGPASS"), ($"{Tls} user=bob password=his", "NOPERM"),
            (sentinels, "sentinel_password"));
        Assert.Contains("does not speak TLS",
            await new ClientSecurity(Options(Tls)).TlsMismatchAsync(_addresses[1], Cancel),
                StringComparison.Ordinal);
    }

    [Theory, Concurrent]
    [InlineData("--user ann on >hers ~* +@all -@dangerous")]
    [InlineData("--user ann on >hers ~* +get +set")]
    [InlineData("--user ann on >hers ~* +@all --rename-command INFO hidden")]
    public async Task A_Redis_user_without_INFO_finds_the_primary_behind_a_replica(string rules)
    {
        RealStore.Require("redis-server", "redis-server");
        string[] ports = [.. _addresses.Select(address => address.Split(':')[1])];
        string[] common = ["--bind", "127.0.0.1", "--save", "", .. rules.Split(' '), "--port"];
        using var replica = new RealStore("redis-server", [.. common, ports[0], "--replicaof", "127.0.0.1", ports[1]]);
        var options = Options("user=ann password=hers") with { Nodes = _addresses[..2] };
        await using (var pinned = ClientKind.Resp.Connect(options with { PinnedNode = 0 }))
        {
            Assert.Equal(Outcome.NotFound, (await pinned.GetAsync(Key, Timeout)).Outcome);
        }

        using var primary = new RealStore("redis-server", [.. common, ports[1]]);
        await using var client = ClientKind.Resp.Connect(options);

        Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, Key, Timeout)).Outcome);
    }

    [Fact, Concurrent]
    public async Task Etcd_takes_user_password_and_certificate_and_tokens_that_expire_cost_no_write()
    {
        RealStore.Require("etcd", "etcd-server");
        var (url, peer) = ($"https://{_addresses[0]}", $"http://{_addresses[1]}");
        using var server = new RealStore("etcd", "--data-dir", "{data}/etcd", "--listen-client-urls", url,
            "--advertise-client-urls", url, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
            "--initial-cluster", $"default={peer}", "--cert-file", In("server.crt"), "--key-file", In("server.key"),
            "--trusted-ca-file", In("server.crt"), "--client-cert-auth", "--bcrypt-cost", "4",
            "--heartbeat-interval", "20", "--election-timeout", "100");
        await using (var early = Connect(ClientKind.Etcd, $"{Tls} user=root password=all"))
        {
            // Users are still off.
            Assert.Equal(Outcome.NotFound, (await early.GetAsync(Key, Timeout)).Outcome);
        }

        await PostAsync(url + "/v3/auth/user/add", """{"name":"root","password":"all"}""");
        await PostAsync(url + "/v3/auth/user/grant", """{"user":"root","role":"root"}""");
        await PostAsync(url + "/v3/auth/enable", "{}");
        await using var client = Connect(ClientKind.Etcd, $"{Tls} user=root password=all");
        await ClientContract.HoldsAsync(client, canScan: true);
        await AllAreNamedAsync(ClientKind.Etcd,
            (Tls, "permission denied"), (Tls, PasswordAdvice), ($"{Tls} user=root password=none", "authentication failed"));

        // Setting a password ends all tokens of the user.
        var root = await PostAsync(url + "/v3/auth/authenticate", """{"name":"root","password":"all"}""");
        await PostAsync(url + "/v3/auth/user/changepw", """{"name":"root","password":"all"}""",
            System.Text.Json.Nodes.JsonNode.Parse(root)!["token"]!.ToString());
        Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, Key, Timeout)).Outcome);
        Assert.Null(client.Fault);
    }

    [Fact, Concurrent]
    public async Task Nats_takes_user_password_and_certificate()
    {
        RealStore.Require("nats-server", "nats-server");
        using var server = new RealStore("nats-server", "--addr", "127.0.0.1", "--port", _addresses[0].Split(':')[1],
            "--jetstream", "--store_dir", "{data}", "--user", "ann", "--pass", "hers",
            "--tls", "--tlscert", In("server.crt"), "--tlskey", In("server.key"));
        await using var client = Connect(ClientKind.Nats, $"{Tls} user=ann password=hers");
        Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, Key, Timeout)).Outcome);
        await AreNamedAsync(ClientKind.Nats,
            ($"{Tls} user=ann password=his", "rejected the login"), ("", "requires TLS"),
            ("tls_ca=other.crt", "certificate"), (Tls, PasswordAdvice));
    }

    [Fact, ProcessLane]
    public async Task MongoDB_takes_user_password_and_certificate()
    {
        StoreContractTests.Require("mongodb");
        File.WriteAllText(In("server.pem"), File.ReadAllText(In("server.crt")) + "\n" + File.ReadAllText(In("server.key")));
        await SecuredServerWorksAsync(ClientKind.MongoDb, "Authentication failed", """
            "like": "mongodb",
            "start": {
              "arguments": "--bind_ip {host} --port {port} --nounixsocket --dbpath {data} --auth --tlsMode requireTLS --tlsCAFile {here}/server.crt --tlsCertificateKeyFile {here}/server.pem",
              "setup": [{ "query": "{ createUser: 'ann', pwd: 'hers', roles: ['root'] }" }]
            }
            """, withoutPassword: Tls);
        var refusal = Assert.Throws<ExternalClientException>(() => Connect(ClientKind.MongoDb, $"{Tls} user=ann"));
        Assert.Contains(PasswordAdvice, refusal.Message, StringComparison.Ordinal);
    }

    [Fact, ProcessLane]
    public async Task MariaDB_takes_user_password_and_certificate()
    {
        StoreContractTests.Require("mariadb");

        // The server's user cannot read this test's directory.
        string Quoted(string name) => System.Text.Json.JsonSerializer.Serialize(File.ReadAllText(In(name)));
        await SecuredServerWorksAsync(ClientKind.MySql, "Access denied", $$"""
            "like": "mariadb",
            "levels": { "fsync": "--ssl-ca={data}/crt --ssl-cert={data}/crt --ssl-key={data}/key --autocommit=0" },
            "start": {
              "files": { "crt": {{Quoted("server.crt")}}, "key": {{Quoted("server.key")}} },
              "setup": [{ "query": "GRANT ALL ON test.* TO ann@'127.0.0.1' IDENTIFIED BY 'hers' REQUIRE X509" }]
            }
            """, withoutPassword: $"{Tls} user=ann");
    }

    /// <summary>Starts a server whose description creates the user ann, and connects to it as that user.</summary>
    private async Task SecuredServerWorksAsync(ClientKind kind, string denial, string keys, string withoutPassword)
    {
        await File.WriteAllTextAsync(In("store.json"), $$"""
            { {{keys}}, "client": { "settings": { "tls_ca": "server.crt", "tls_cert": "server.crt", "tls_key": "server.key" } } }
            """, Cancel);
        var options = new ClusterOptions
        {
            Strategy = "store", System = ExternalSystems.Load(In("store.json")), Nodes = 1, Seed = 1,
            Durability = Durability.Fsync, LogDirectory = In("logs"), DataDirectory = In("data"),
        };
        await using var cluster = await Cluster.StartAsync(options, each => new ProcessHost(each), Cancel);
        _addresses[0] = cluster.Addresses[0];
        await using var client = Connect(kind, $"{Tls} user=ann password=hers pool_size=4");
        await ClientContract.HoldsAsync(client, canScan: true);
        await AreNamedAsync(kind, ($"{Tls} user=ann password=his", denial), ("tls_ca=other.crt", "certificate"),
            (withoutPassword, PasswordAdvice));
    }

    private Task AllAreNamedAsync(ClientKind kind, params (string Settings, string Cause)[] mistakes) =>
        AreNamedAsync(kind,
        [
            .. mistakes, ("", "expects TLS"), ("tls_ca=other.crt", "TLS handshake"),
            ("tls_ca=server.crt", "rejected the TLS client"),
        ]);

    private Task AreNamedAsync(ClientKind kind, params (string Settings, string Cause)[] mistakes) =>
        Task.WhenAll(mistakes
            .Select(async mistake =>
            {
                await using var client = Connect(kind, mistake.Settings);
                for (var clock = Stopwatch.StartNew();
                    client.Fault is null && clock.Elapsed < Timeout;)
                {
                    Assert.NotEqual(
                        Outcome.Ok, (await client.PutAsync(Key, Key, TimeSpan.FromSeconds(0.3))).Outcome);
                }

                Assert.Contains(mistake.Cause, client.Fault, StringComparison.Ordinal);
            }));

    private IKvClient Connect(ClientKind kind, string settings) => kind.Connect(Options(settings));

    private ExternalClientOptions Options(string settings) => new()
    {
        Nodes = [_addresses[0]], Seed = 1, Directory = _files.Path,
        Settings = settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('='))
            .ToDictionary(pair => pair[0], pair => pair[1]),
    };

    private async Task<string> PostAsync(string url, string json, string? token = null)
    {
        var security = new ClientSecurity(Options(Tls));
        using var http =
            new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = security.Tls() });
        if (token is not null)
        {
            http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", token);
        }

        using var content = new StringContent(json);
        using var response = await http.PostAsync(new Uri(url), content, Cancel);
        var text = await response.Content.ReadAsStringAsync(Cancel);
        Assert.True(response.IsSuccessStatusCode, text);
        return text;
    }

    private string In(string name) => Path.Combine(_files.Path, name);

    // Without a common name, which etcd would take for a user.
    internal static void WriteCertificate(string path)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"O={Path.GetFileName(path)}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var certificate =
            request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(path + ".crt", certificate.ExportCertificatePem());
        File.WriteAllText(path + ".key", key.ExportPkcs8PrivateKeyPem());
    }
}
