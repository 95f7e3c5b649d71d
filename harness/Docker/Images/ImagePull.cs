using System.Diagnostics;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Stores.External;

namespace Testbed.Harness.Docker.Images;

/// <summary>Pulls an image, and reports the progress of all its layers together.</summary>
internal sealed class ImagePull(string image, Action<string> progress) : IProgress<JSONMessage>
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly string _name = ImageMirror.NameOf(image);
    private readonly Dictionary<string, (long Received, long Total)> _layers = [];
    private readonly Stopwatch _sinceReport = new();
    private string? _error;

    /// <summary>
    /// Pulls the image unless the engine has it, and returns its name there, which may begin with a mirror. Throws
    /// <see cref="ClusterStartException"/>.
    /// </summary>
    public async Task<string> EnsureAsync(Engine engine, CancellationToken cancel)
    {
        foreach (var known in new[] { image, _name }.Distinct())
        {
            if (await NodeImage.FindAsync(engine, known) is not null)
            {
                return known;
            }
        }

        progress($"pulling {_name}");
        var elapsed = Stopwatch.StartNew();
        var (repository, tag) = ImageName.Split(_name);
        try
        {
            // Without a tag, the engine would pull every tag of the repository.
            var wanted = new ImagesCreateParameters { FromImage = repository, Tag = tag ?? "latest" };
            await engine.Client.Images.CreateImageAsync(wanted, new AuthConfig(), this, cancel);
        }
        catch (Exception e) when (Engine.IsRefusal(e))
        {
            _error = Engine.Reason(e);
        }

        cancel.ThrowIfCancellationRequested();
        if (_error is not null)
        {
            throw new ClusterStartException(
                $"cannot pull {_name}: {_error.ReplaceLineEndings(" ")}; check the tag and the network, or run 'docker pull' if the registry needs a login");
        }

        progress(FormattableString.Invariant($"pulled {_name} in {elapsed.Elapsed.TotalSeconds:F1} s"));
        return _name;
    }

    public void Report(JSONMessage value)
    {
        _error ??= value.Error?.Message;
        if (value is { Status: "Downloading", ID: { } id, Progress: { Current: long received, Total: long total } })
        {
            _layers[id] = (received, total);
        }
        else if (value is { Status: "Download complete", ID: { } done } && _layers.TryGetValue(done, out var layer))
        {
            _layers[done] = (layer.Total, layer.Total);
        }

        if (_layers.Count == 0 || (_sinceReport.IsRunning && _sinceReport.Elapsed < Interval))
        {
            return;
        }

        // The engine reports a layer's size only when its download begins, so the total may grow.
        _sinceReport.Restart();
        var receivedBytes = _layers.Values.Sum(each => each.Received);
        var totalBytes = _layers.Values.Sum(each => each.Total);
        var step = receivedBytes == totalBytes ? ", unpacking" : "";
        progress(FormattableString.Invariant($"pulling {_name}: {receivedBytes / 1e6:F0} of {totalBytes / 1e6:F0} MB{step}"));
    }
}
