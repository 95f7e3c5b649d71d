using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text.Json;
using k8s;
using k8s.Autorest;
using k8s.Exceptions;
using k8s.Models;

namespace Testbed.Harness.Clusters.Kubernetes;

/// <summary>
/// The Kubernetes that a run talks to: that of the kubeconfig, as kubectl finds it, or the one in which this
/// process runs. What it refuses becomes one line for a person.
/// </summary>
internal sealed class KubeApi(IKubernetes client, string space, string version) : IDisposable
{
    private static readonly TimeSpan FirstAnswerTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongPause = TimeSpan.FromSeconds(1);

    public IKubernetes Client => client;

    /// <summary>Where everything is made.</summary>
    public string Namespace => space;

    public string Name => $"Kubernetes {version} at {HostOf(client)}, namespace {space}";

    /// <summary>Connects; throws <see cref="KubeException"/> with what is wrong and what to do.</summary>
    public static async Task<KubeApi> ConnectAsync(KubePlace place, CancellationToken cancel)
    {
        var (client, ofContext) = Kubeconfig.Open(
            Environment.GetEnvironmentVariable("KUBECONFIG"), place.Context);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(FirstAnswerTimeout);
        try
        {
            var version = await client.Version.GetCodeAsync(limit.Token).ConfigureAwait(false);
            var space = place.Namespace ?? ofContext;
            return new KubeApi(client, string.IsNullOrEmpty(space) ? "default" : space, version.GitVersion);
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
    /// A call with a limit of its own, which the user's Ctrl-C does not cut short: the server would go on
    /// alone and leave what nobody knows of. Whatever was overtaken by others is asked again. Throws
    /// <see cref="KubeException"/>.
    /// </summary>
    public static async Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> call)
    {
        using var limit = new CancellationTokenSource(CallTimeout);
        for (var pause = FirstPause; ; pause = pause < LongPause ? pause * 2 : pause)
        {
            try
            {
                // Connections into Pods are made without regard to the token.
                return await call(limit.Token).WaitAsync(limit.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (IsRefusal(e))
            {
                var refused = KubeRefusal.Of(e);
                if (!refused.WasOvertaken || limit.IsCancellationRequested)
                {
                    throw refused;
                }
            }

            await Task.Delay(pause, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Deletes something at once; that it is gone already is fine. Throws <see cref="KubeException"/>.
    /// </summary>
    public static async Task DeleteAsync(Func<V1DeleteOptions, CancellationToken, Task> call)
    {
        try
        {
            await CallAsync(async c =>
            {
                try
                {
                    await call(new V1DeleteOptions { GracePeriodSeconds = 0 }, c).ConfigureAwait(false);
                }
                catch (JsonException)
                {
                    // Done. Some versions answer with a status instead of what was deleted.
                }

                return true;
            }).ConfigureAwait(false);
        }
        catch (KubeException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
        {
            // Somebody else was quicker, or is at it.
        }
    }

    /// <summary>True for whatever a call may end with besides its result.</summary>
    public static bool IsRefusal(Exception e) =>
        e is HttpOperationException or KubernetesException or KubeConfigException or KubernetesClientException
        or HttpRequestException or IOException or SocketException or WebSocketException or TimeoutException
        or OperationCanceledException or ObjectDisposedException or JsonException;

    public void Dispose() => Client.Dispose();

    private static string HostOf(IKubernetes client) => client.BaseUri.AbsoluteUri.TrimEnd('/');
}
