using System.Net.Sockets;
using System.Security.Authentication;
using Docker.DotNet;
using Docker.DotNet.Handler.Abstractions;
using Docker.DotNet.Models;

namespace Testbed.Harness.Docker;

/// <summary>
/// A connection to the Docker engine selected by <c>DOCKER_HOST</c>, the current Docker context, or the local default.
/// Negotiates the API version once and turns engine errors into one-line messages.
/// </summary>
internal sealed class Engine(DockerClient client, VersionResponse version, SystemInfoResponse info) : IDisposable
{
    /// <summary>The oldest API version that has every feature the harness uses (engine 19.03).</summary>
    private static readonly System.Version OldestApi = new(1, 40);

    /// <summary>The newest API version whose responses the harness understands.</summary>
    private static readonly System.Version NewestApi = new(1, 51);

    private static readonly TimeSpan FirstAnswerTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(100);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The client, set to the negotiated API version.</summary>
    public DockerClient Client => client;

    /// <summary>The container architecture as a GOARCH name: amd64, arm64.</summary>
    public string Architecture => version.Arch;

    public SystemInfoResponse Info => info;

    /// <summary>The id of the engine's container that the harness runs in. Null if there is none.</summary>
    public string? OwnContainer { get; private init; }

    /// <summary>True if containers are known to run on the same kernel as the harness.</summary>
    public bool SharesKernel => IsOnThisMachine || OwnContainer is not null;

    /// <summary>True for Ubuntu's snap, whose AppArmor profile starts no container with no-new-privileges.</summary>
    public bool IsSnap => Info.DockerRootDir?.StartsWith("/var/snap/docker/", StringComparison.Ordinal) == true;

    /// <summary>
    /// True if the engine appears to share the harness's files and processes. False for Docker Desktop, which runs in a
    /// VM, and for a rootless engine. A socket that is forwarded from another machine is detected only later, by
    /// <see cref="DockerNetwork.IsHere"/>.
    /// </summary>
    public bool IsOnThisMachine => OperatingSystem.IsLinux() && client.Options.Endpoint.Scheme == "unix"
        && OwnContainer is null
        && !Info.OperatingSystem.Contains("Docker Desktop", StringComparison.Ordinal)
        && !(Info.SecurityOptions ?? []).Any(o => o.Contains("rootless", StringComparison.Ordinal));

    /// <summary>The host name for connecting to published ports.</summary>
    public string PublishedHost { get; } = EngineAddress.PublishedHost(client.Options.Endpoint);

    /// <summary>True if the configured engine is on another machine. This needs no connection to it.</summary>
    public static bool IsRemote
    {
        get
        {
            try
            {
                var endpoint = EngineAddress.Normalize(DockerConfig.Instance.GetEndpoint());
                return !EngineAddress.IsLoopback(EngineAddress.PublishedHost(endpoint));
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                // Connecting fails in the same way, and explains what is wrong with the configuration.
                return false;
            }
        }
    }

    public string Name => $"Docker {version.Version} at {client.Options.Endpoint}";

    /// <summary>
    /// Connects to the engine. On failure, throws <see cref="EngineException"/> with the cause and a suggested fix.
    /// </summary>
    public static Task<Engine> ConnectAsync(CancellationToken cancel) =>
        ConnectAsync("to run the nodes as processes, omit --cluster docker", cancel);

    /// <param name="otherwise">Advice on how to do without an engine.</param>
    public static async Task<Engine> ConnectAsync(string otherwise, CancellationToken cancel)
    {
        DockerClient? first = null;
        try
        {
            var tls = EngineTls.FromEnvironment();
            first = Build(tls, null);
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(FirstAnswerTimeout);
            var version = await first.System.GetVersionAsync(limit.Token);
            var api = Agree(version);
            first.Dispose();
            first = Build(tls, api);
            var info = await first.System.GetSystemInfoAsync(limit.Token);
            if (info.OSType != "linux")
            {
                throw new EngineException(
                    "the Docker engine runs Windows containers; switch it to Linux containers");
            }

            return new Engine(first, version, info)
            {
                OwnContainer = await HarnessContainer.FindAsync(first.Containers),
            };
        }
        catch (Exception e) when (e is not EngineException && !cancel.IsCancellationRequested)
        {
            var endpoint = first?.Options.Endpoint.ToString() ?? "the address in DOCKER_HOST";
            first?.Dispose();
            throw new EngineException(Explain(e, endpoint, otherwise));
        }
        catch
        {
            first?.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Calls the engine with a timeout. Ctrl-C does not cancel the call, because the engine would finish it anyway and
    /// leave untracked objects behind. Throws <see cref="EngineException"/>.
    /// </summary>
    public static async Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> call)
    {
        using var limit = new CancellationTokenSource(CallTimeout);
        try
        {
            return await call(limit.Token);
        }
        catch (Exception e) when (IsRefusal(e))
        {
            throw new EngineException("Docker request failed: " + Reason(e), (e as DockerApiException)?.StatusCode);
        }
    }

    /// <summary>Calls the engine with a timeout, for calls without a result.</summary>
    public static Task CallAsync(Func<CancellationToken, Task> call) => CallAsync(async c =>
    {
        await call(c);
        return true;
    });

    public static Dictionary<string, IDictionary<string, bool>> Filter(
        string label, string? value = null) => new()
    {
        ["label"] = new Dictionary<string, bool> { [value is null ? label : $"{label}={value}"] = true },
    };

    /// <summary>Returns true if the exception is one that a failed engine call can throw.</summary>
    public static bool IsRefusal(Exception e) =>
        e is DockerApiException or HttpRequestException or IOException
        or SocketException or TimeoutException or OperationCanceledException or AggregateException
        or ObjectDisposedException or System.Text.Json.JsonException;

    /// <summary>Returns a one-line message for a failed engine call.</summary>
    public static string Reason(Exception e) => e switch
    {
        DockerApiException { ResponseBody: { Length: > 0 } body } => Message(body),
        AggregateException { InnerException: { } inner } => Reason(inner),
        OperationCanceledException or TimeoutException => "timed out",
        _ => Line(e.InnerException is SocketException socket ? socket.Message : e.Message),
    };

    public void Dispose() => Client.Dispose();

    private static DockerClient Build(IAuthProvider? tls, System.Version? api) =>
        new DockerClientBuilder().WithEndpoint(EngineAddress.Normalize(DockerConfig.Instance.GetEndpoint()))
            .WithAuthProvider(tls).WithApiVersion(api).WithTimeout(ClientTimeout).Build();

    private static System.Version Agree(VersionResponse version)
    {
        if (!System.Version.TryParse(version.APIVersion, out var newest) || newest < OldestApi)
        {
            throw new EngineException(
                $"the Docker engine {version.Version} is too old: its API "
                    + $"is {version.APIVersion}, {OldestApi} is needed");
        }

        return newest < NewestApi ? newest : NewestApi;
    }

    private static string Explain(Exception e, string endpoint, string otherwise)
    {
        return e.GetBaseException() switch
        {
            SocketException { SocketErrorCode: SocketError.AccessDenied } or UnauthorizedAccessException =>
                $"the Docker engine at {endpoint} denies access to this user; add yourself to the group "
                    + "'docker', or set DOCKER_HOST",
            AuthenticationException =>
                $"the certificate of the Docker engine at {endpoint} does not match that host name or is not signed by "
                + "ca.pem in DOCKER_CERT_PATH, or the engine rejects the client certificate",
            _ when e is OperationCanceledException or TimeoutException =>
                $"the Docker engine at {endpoint} did not respond within {FirstAnswerTimeout.TotalSeconds} s; "
                + "it may be overloaded, so try again, or check DOCKER_HOST",
            SocketException or OperationCanceledException or TimeoutException or HttpRequestException =>
                $"no Docker engine answers at {endpoint}; start it or set DOCKER_HOST; {otherwise}",
            var cause => $"the Docker engine at {endpoint} cannot be used: {Reason(cause)}; {otherwise}",
        };
    }

    private static string Message(string body)
    {
        try
        {
            using var document = System.Text.Json.JsonDocument.Parse(body);
            return Line(document.RootElement.GetProperty("message").GetString() ?? body);
        }
        catch (Exception e) when (e is System.Text.Json.JsonException or KeyNotFoundException
            or InvalidOperationException)
        {
            return Line(body);
        }
    }

    private static string Line(string text) => text.ReplaceLineEndings(" ").Trim();
}
