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
internal sealed class KubeApi : IDisposable
{
    private static readonly TimeSpan FirstAnswerLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongPause = TimeSpan.FromSeconds(1);

    private KubeApi(
        IKubernetes client, KubernetesClientConfiguration configuration, string space, string version)
    {
        Client = client;
        Namespace = space;
        Name = $"Kubernetes {version} at {configuration.Host}, namespace {space}";
    }

    /// <summary>The client.</summary>
    public IKubernetes Client { get; }

    /// <summary>Where everything is made.</summary>
    public string Namespace { get; }

    /// <summary>How a person would call it.</summary>
    public string Name { get; }

    /// <summary>Connects; throws <see cref="KubeException"/> with what is wrong and what to do.</summary>
    public static async Task<KubeApi> ConnectAsync(KubePlace place, CancellationToken cancel)
    {
        var (client, configuration) = Open(place);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(FirstAnswerLimit);
        try
        {
            var version = await client.Version.GetCodeAsync(limit.Token).ConfigureAwait(false);
            var space = place.Namespace ?? configuration.Namespace;
            return new KubeApi(
                client, configuration, string.IsNullOrEmpty(space) ? "default" : space, version.GitVersion);
        }
        catch (Exception e) when (IsRefusal(e) && !cancel.IsCancellationRequested)
        {
            client.Dispose();
            throw e is HttpOperationException
                ? KubeRefusal.Of(e) : KubeRefusal.OfSilence(configuration.Host, e);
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
        using var limit = new CancellationTokenSource(CallLimit);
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

    /// <inheritdoc/>
    public void Dispose() => Client.Dispose();

    private static (IKubernetes Client, KubernetesClientConfiguration Configuration) Open(KubePlace place)
    {
        try
        {
            var configuration = Configuration(place);
            // Calls have limits of their own, and watches and logs have none.
            configuration.HttpClientTimeout = Timeout.InfiniteTimeSpan;
            return (new k8s.Kubernetes(configuration), configuration);
        }
        catch (Exception e) when (e is not KubeException)
        {
            throw KubeRefusal.OfConfig(e);
        }
    }

    private static KubernetesClientConfiguration Configuration(KubePlace place)
    {
        var named = Environment.GetEnvironmentVariable("KUBECONFIG");
        var files = (string.IsNullOrEmpty(named)
            ? KubernetesClientConfiguration.KubeConfigDefaultLocation : named)
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Where(File.Exists).ToList();
        if (files.Count > 1 && place.Context is null)
        {
            return KubernetesClientConfiguration.BuildDefaultConfig();
        }

        if (files.Count > 0)
        {
            // Of several files the one that knows the context.
            var all = files.Select(file => KubernetesClientConfiguration.LoadKubeConfig(file)).ToList();
            var config = all.Find(known =>
                known.Contexts?.Any(context => context.Name == place.Context) == true) ?? all[0];
            return KubernetesClientConfiguration.BuildConfigFromConfigObject(config, place.Context);
        }

        return KubePlace.IsInside && place.Context is null && string.IsNullOrEmpty(named)
            ? KubernetesClientConfiguration.InClusterConfig()
            : throw new KubeException(
                "no Kubernetes is known here: " + (string.IsNullOrEmpty(named)
                    ? "there is no ~/.kube/config, and KUBECONFIG names no other file"
                    : $"KUBECONFIG names {named}, which is not there")
                + "; clusters of processes need none: leave out --cluster kubernetes");
    }
}
