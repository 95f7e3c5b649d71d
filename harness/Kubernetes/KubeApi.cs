using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text.Json;
using k8s;
using k8s.Autorest;
using k8s.Exceptions;
using k8s.Models;
using Testbed.Harness.Clusters;

namespace Testbed.Harness.Kubernetes;

/// <summary>
/// A connection to the Kubernetes API server, configured from the kubeconfig (found as kubectl does) or from the
/// in-cluster environment. Turns API errors into one-line messages.
/// </summary>
internal sealed class KubeApi(IKubernetes client, string space, string version) : IDisposable
{
    private static readonly TimeSpan FirstAnswerTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongPause = TimeSpan.FromSeconds(1);

    public IKubernetes Client => client;

    /// <summary>The namespace in which all objects are created.</summary>
    public string Namespace => space;

    /// <summary>The context of the kubeconfig, or null inside the cluster.</summary>
    public string? Context { get; init; }

    public string Place => $"the namespace {space} of " + (Context is null ? "this Pod's cluster" : "the context " + Context);

    public string Name => $"Kubernetes {version} at {HostOf(client)}, namespace {space}";

    /// <summary>
    /// Connects to the API server. On failure, throws <see cref="KubeException"/> with the cause and a suggested fix.
    /// </summary>
    public static async Task<KubeApi> ConnectAsync(KubePlace place, CancellationToken cancel)
    {
        var (client, settings) = Kubeconfig.Open(
            Environment.GetEnvironmentVariable("KUBECONFIG"), place.Context);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(FirstAnswerTimeout);
        try
        {
            var version = await client.Version.GetCodeAsync(limit.Token);
            var space = place.Namespace ?? settings.Namespace;
            return new KubeApi(client, string.IsNullOrEmpty(space) ? "default" : space, version.GitVersion)
            {
                Context = settings.CurrentContext,
            };
        }
        catch (Exception e) when (IsRefusal(e) && !cancel.IsCancellationRequested)
        {
            client.Dispose();
            throw e is HttpOperationException
                ? KubeRefusal.Of(e) : KubeRefusal.OfSilence(HostOf(client), e);
        }
        catch
        {
            client.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Calls the API server with a timeout, retrying on conflicts and throttling. Ctrl-C does not cancel the call,
    /// because the server would finish it anyway and leave untracked objects behind. Throws
    /// <see cref="KubeException"/>.
    /// </summary>
    public static async Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> call)
    {
        using var limit = new CancellationTokenSource(CallTimeout);
        for (var pause = FirstPause; ; pause = pause < LongPause ? pause * 2 : pause)
        {
            try
            {
                // WaitAsync is needed because the client ignores the token when it connects to a Pod.
                return await call(limit.Token).WaitAsync(limit.Token);
            }
            catch (Exception e) when (IsRefusal(e))
            {
                var refused = KubeRefusal.Of(e);
                if (!refused.IsConflictOrThrottled || limit.IsCancellationRequested)
                {
                    throw refused;
                }
            }

            await Task.Delay(pause, CancellationToken.None);
        }
    }

    /// <summary>
    /// Deletes an object without a grace period. Also succeeds if it no longer exists. Throws
    /// <see cref="KubeException"/>.
    /// </summary>
    public static async Task DeleteAsync(Func<V1DeleteOptions, CancellationToken, Task> call)
    {
        try
        {
            await CallAsync(async c =>
            {
                try
                {
                    await call(new V1DeleteOptions { GracePeriodSeconds = 0 }, c);
                }
                catch (JsonException)
                {
                    // The deletion succeeded. Some versions return a Status instead of the deleted object.
                }

                return true;
            });
        }
        catch (KubeException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
        {
            // The object is already deleted, or being deleted.
        }
    }

    /// <summary>Returns true if the exception is one that a failed API call can throw.</summary>
    public static bool IsRefusal(Exception e) =>
        e is HttpOperationException or KubernetesException or KubeConfigException or KubernetesClientException
        or HttpRequestException or IOException or SocketException or WebSocketException or TimeoutException
        or OperationCanceledException or ObjectDisposedException or JsonException;

    public void Dispose() => Client.Dispose();

    private static string HostOf(IKubernetes client) => client.BaseUri.AbsoluteUri.TrimEnd('/');
}
