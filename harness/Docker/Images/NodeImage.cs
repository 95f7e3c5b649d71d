using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;

namespace Testbed.Harness.Docker.Images;

/// <summary>An image that is loaded into Docker and ready to run.</summary>
/// <param name="Build">How the program was compiled. Empty if the harness did not build the image.</param>
/// <param name="LoadedIn">The time taken to build and load the image. Null if it already existed.</param>
internal sealed record NodeImage(string Name, long Bytes, string Build, TimeSpan? LoadedIn)
{
    /// <summary>
    /// The number of recent images to keep, since another harness on this machine may be about to run one.
    /// </summary>
    private const int KeptImages = 3;

    /// <summary>The repository name of node images built by the harness. The tag is the content hash.</summary>
    public const string Repository = "testbed-node";

    /// <summary>This machine's architecture, as Docker names it.</summary>
    public static string OwnArchitecture => RuntimeInformation.OSArchitecture switch
    {
        Architecture.X64 => "amd64",
        Architecture.Arm64 => "arm64",
        var other => other.ToString(),
    };

    /// <summary>
    /// Finds a program's image by content hash, or builds it from this machine's files and loads it. Throws
    /// <see cref="ClusterStartException"/>.
    /// </summary>
    public static async Task<NodeImage> EnsureAsync(
        Engine engine, ProgramFiles files, string repository, CancellationToken cancel)
    {
        var begun = Stopwatch.GetTimestamp();
        var hash = ImageArchive.HashOf(RunnableIn(engine, files), engine.Architecture);
        var name = $"{repository}:{hash}";
        if (await FindAsync(engine, name) is { } there)
        {
            return there;
        }

        await LoadAsync(engine, files, hash, name, cancel);
        var loaded = await FindAsync(engine, name)
            ?? throw new ClusterStartException($"Docker loaded the image {name} but cannot find it");
        await Removal.OldImagesAsync(engine, repository, KeptImages);
        return loaded with { LoadedIn = Stopwatch.GetElapsedTime(begun) };
    }

    /// <summary>Throws <see cref="ClusterStartException"/> if the engine cannot run this machine's binaries.</summary>
    public static ProgramFiles RunnableIn(Engine engine, ProgramFiles files) => OwnArchitecture == engine.Architecture
        ? files : throw new ClusterStartException(
            $"the Docker engine runs on {engine.Architecture}, but the local binaries are built for {OwnArchitecture}; pass --node-image");

    public static bool CanBeMadeFor(Engine engine) =>
        OperatingSystem.IsLinux() && OwnArchitecture == engine.Architecture;

    /// <summary>Looks up an image that the user specified.</summary>
    public static async Task<NodeImage> GivenAsync(Engine engine, string name) =>
        await FindAsync(engine, name)
            ?? throw new ClusterStartException($"Docker image '{name}' not found; build or pull it first");

    /// <summary>Appends <c>:latest</c> if the name has no tag.</summary>
    public static string Whole(string name) => ImageName.Split(name).Tag is null ? name + ":latest" : name;

    public Task TagAsync(Engine engine, string further)
    {
        var (repository, tag) = ImageName.Split(Whole(further));
        return Engine.CallAsync(c => engine.Client.Images.TagImageAsync(
            Name, new ImageTagParameters { RepositoryName = repository, Tag = tag! }, c));
    }

    public static async Task<NodeImage?> FindAsync(Engine engine, string name)
    {
        try
        {
            var found = await Engine.CallAsync(c => engine.Client.Images.InspectImageAsync(name, c));
            return new NodeImage(
                name, found.Size, found.Config?.Labels?.TryGetValue(ContainerLabels.Build, out var build) == true
                ? build : "", null);
        }
        catch (EngineException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    private static async Task LoadAsync(
        Engine engine, ProgramFiles files, string hash, string name, CancellationToken cancel)
    {
        string? refused = null;
        try
        {
            using var archive = File.Create(Path.GetTempFileName(), 1 << 16, FileOptions.DeleteOnClose);
            ImageArchive.Write(archive, files, engine.Architecture, hash, [name]);
            archive.Position = 0;
            await engine.Client.Images.LoadImageAsync(
                new ImageLoadParameters { Quiet = true }, archive,
                new InlineProgress<JSONMessage>(m => refused ??= m.Error?.Message), cancel);
        }
        catch (Exception e) when (Engine.IsRefusal(e) && !cancel.IsCancellationRequested)
        {
            refused = Engine.Reason(e);
        }

        if (refused is not null)
        {
            throw new ClusterStartException($"Docker failed to load the image: {refused}");
        }
    }
}
