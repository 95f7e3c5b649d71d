using System.Net;
using System.Net.Sockets;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Tests.EndToEnd.Harness;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>The stores whose clients can run programs or write files admit only the user who started them.</summary>
public sealed class GeneratedLoginTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory, ProcessLane]
    [InlineData("postgres", 1, "SELECT 1", "password")]
    [InlineData("patroni", 3, "SELECT 1", "password")]
    [InlineData("mariadb", 1, "SELECT 1", "denied|password")]
    [InlineData("redis", 1, "DBSIZE", "NOAUTH|password")]
    [InlineData("redis-cluster", 3, "DBSIZE", "NOAUTH|password")]
    public async Task A_cluster_serves_its_owner_and_refuses_a_client_without_the_password(
        string store, int nodes, string query, string refusal)
    {
        var withoutLogin = StoreContractTests.Require(store);
        using var home = new ScratchDirectory();
        using var results = new ResultsDirectory();
        await DoAsync("cluster", "up", "--system", store, "--nodes", $"{nodes}");
        try
        {
            var state = ClusterState.Load(Path.Combine(home.Path, "testbed", "cluster.json"))!;
            var addresses = state.Members.Select(member => member.Address).ToList();
            var password = File.ReadAllText(Path.Combine(state.LoginDirectory, "generated_password"));
            await DoAsync("set", "greeting", "hello");
            Assert.Equal("hello", (await DoAsync("get", "greeting")).Trim());
            await DoAsync(
                "run", "--system", store, "--cluster", "attach", "--nodes", string.Join(',', addresses),
                "--records", "10", "--rate", "20", "--warmup", "0s", "--duration", "1s", "--max-lag", "10s",
                "--results", results.Root);

            using var transport = new ProbeTransport(null);
            var stranger = withoutLogin.File.Values(NodePlace.Of(addresses));
            var answer = await new Probe { Query = query }.AskAsync(transport, stranger, Cancel);
            Assert.Matches(refusal, answer.Failure?.Why ?? answer.Text);
            await FurtherPortsRefuseAsync(withoutLogin.Launcher.MorePorts.Zip(state.Members[0].Ports ?? []));

            string[] visible = [.. Directory.GetFiles(results.Root, "*", SearchOption.AllDirectories)];
            visible = [.. visible, .. state.Members.Select(member => $"/proc/{member.Pid}/cmdline")];
            Assert.DoesNotContain(visible, file => File.ReadAllText(file).Contains(password, StringComparison.Ordinal));
            Assert.All([state.LoginDirectory, Path.Combine(state.DataDirectory, "n0")], directory => Assert.False(
                OperatingSystem.IsWindows() || File.GetUnixFileMode(directory).HasFlag(UnixFileMode.OtherExecute)));
        }
        finally
        {
            await DoAsync("cluster", "down");
        }

        async Task<string> DoAsync(params string[] words)
        {
            await using var harness = HarnessProcess.Start(words, ("XDG_STATE_HOME", home.Path));
            Assert.True(await harness.WaitAsync() == 0, $"{string.Join(' ', words)}\n{harness.Out}\n{harness.Error}");
            return harness.Out;
        }
    }

    /// <summary>Checks the ports of Sentinel, Patroni and its etcd, which can all reconfigure the store.</summary>
    private static async Task FurtherPortsRefuseAsync(IEnumerable<(string Name, int Port)> ports)
    {
        using var handler = new HttpClientHandler
        {
            UseProxy = false, ServerCertificateCustomValidationCallback = (_, _, _, _) => true,
        };
        using var http = new HttpClient(handler);
        foreach (var (name, port) in ports)
        {
            if (name == "api")
            {
                using var change = new StringContent("{}");
                using var response = await http.PatchAsync(new Uri($"http://127.0.0.1:{port}/config"), change, Cancel);
                Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
            }
            else if (name is "etcd" or "peer")
            {
                foreach (var scheme in (string[])["http", "https"])
                {
                    var version = new Uri($"{scheme}://127.0.0.1:{port}/version");
                    await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync(version, Cancel));
                }
            }
            else if (name == "sentinel")
            {
                using var socket = new TcpClient();
                await socket.ConnectAsync(IPAddress.Loopback, port, Cancel);
                await socket.GetStream().WriteAsync("SENTINEL MASTERS\r\n"u8.ToArray(), Cancel);
                using var reply = new StreamReader(socket.GetStream());
                Assert.StartsWith("-NOAUTH", await reply.ReadLineAsync(Cancel), StringComparison.Ordinal);
            }
        }
    }
}
