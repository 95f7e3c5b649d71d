using System.Collections.Concurrent;
using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Security.Cryptography;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters.Containers;

namespace Testbed.Harness.Clusters.Docker;

/// <summary>
/// Makes the containers of one cluster: labelled, so that they are found again, and without rights. Throws
/// <see cref="EngineException"/>.
/// </summary>
internal sealed class ClusterContainers(Engine engine, ClusterOptions options)
{
    private readonly ConcurrentDictionary<string, bool> _warnings = new(StringComparer.Ordinal);

    public Engine Engine => engine;

    public string Id { get; } = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(5));

    public string Name => "testbed-" + Id;

    public Dictionary<string, string> Labels => ContainerLabels.Of(Id, options.Owner);

    /// <summary>What the engine said of containers that it made all the same.</summary>
    public IEnumerable<string> Warnings => _warnings.Keys;

    /// <summary>True where the harness reaches containers at published ports.</summary>
    public bool Publishes =>
        options.NodeAccess == "published" || (options.NodeAccess == "auto" && !engine.IsThisMachines);

    /// <summary>A container without a network, to be fitted out further.</summary>
    public CreateContainerParameters Plan(string part, string image, IEnumerable<string> arguments) => new()
    {
        Name = $"{Name}-{part}",
        Image = image,
        Cmd = [.. arguments],
        Labels = new Dictionary<string, string>(Labels) { [ContainerLabels.Node] = part },
        // The harness probes the nodes itself, ten times as often as an engine would.
        Healthcheck = new HealthcheckConfig { Test = ["NONE"] },
        HostConfig = new HostConfig
        {
            NetworkMode = "none",
            CapDrop = ["ALL"],
            SecurityOpt = ["no-new-privileges"],
            LogConfig = new LogConfig
            {
                Type = "json-file",
                Config = new Dictionary<string, string> { ["max-size"] = "16m", ["max-file"] = "2" },
            },
        },
    };

    public Mount NewVolume(string target) =>
        new() { Type = "volume", Target = target, VolumeOptions = new() { Labels = Labels } };

    public async Task<string> CreateAsync(CreateContainerParameters plan)
    {
        var made = await Engine.CallAsync(c => engine.Client.Containers.CreateContainerAsync(plan, c))
            .ConfigureAwait(false);
        foreach (var warning in made.Warnings ?? [])
        {
            _warnings[warning] = true;
        }

        return made.ID;
    }

    /// <summary>
    /// The same of one that serves on the cluster's network, with the cluster's certificate.
    /// </summary>
    /// <param name="ports">Where it listens, and where that is published if ports are.</param>
    public async Task<string> CreateServerAsync(
        CreateContainerParameters plan, DockerNetwork network, string address,
        IEnumerable<(int Inside, int Outside)> ports)
    {
        var listen = EngineAddress.Listen(engine.PublishedHost);
        var bindings = ports.ToDictionary(
            port => FormattableString.Invariant($"{port.Inside}/tcp"),
            IList<PortBinding> (port) =>
                [new() { HostIP = listen, HostPort = port.Outside.ToString(CultureInfo.InvariantCulture) }]);
        plan.ExposedPorts = bindings.Keys.ToDictionary(port => port, _ => default(EmptyStruct));
        plan.HostConfig!.PortBindings = Publishes ? bindings : [];
        plan.HostConfig.NetworkMode = network.Id;
        plan.NetworkingConfig = network.Endpoint(address);
        var container = await CreateAsync(plan).ConfigureAwait(false);
        if (options.Certificates is { } certificates)
        {
            // Not in the image, which others may run, nor in variables, which the engine shows.
            var directory = ContainerLayout.CertificateDirectory[1..] + "/";
            await PutAsync(container, "/",
            [
                Entry(directory, UnixFileMode.UserRead | UnixFileMode.UserExecute),
                .. Directory.EnumerateFiles(certificates, "*.pem").Select(file =>
                    Entry(directory + Path.GetFileName(file), UnixFileMode.UserRead, File.ReadAllBytes(file))),
            ]).ConfigureAwait(false);
        }

        return container;
    }

    /// <summary>Runs one to its end, or to the timeout, and removes it.</summary>
    public async Task<ProgramResult> RunAsync(CreateContainerParameters plan, TimeSpan timeout)
    {
        plan.Name = "";
        var id = await CreateAsync(plan).ConfigureAwait(false);
        try
        {
            var running = await RunningContainer.StartAsync(engine, id).ConfigureAwait(false);
            var exit = await TimeProvider.System.WithinAsync(timeout, running.Exit.WaitAsync, CancellationToken.None)
                .ConfigureAwait(false);
            var (output, errors) = await running.OutputAsync("all").ConfigureAwait(false);
            return new ProgramResult(exit?.Code ?? -1, output, exit is null ? errors + "\n(timed out)\n" : errors);
        }
        finally
        {
            await Removal.ContainerAsync(engine.Client.Containers, id).ConfigureAwait(false);
        }
    }

    /// <summary>Unpacks files into a directory of a container, which need not run.</summary>
    public async Task PutAsync(string container, string directory, IEnumerable<TarEntry> entries)
    {
        // Packed, for the zeros that fill a volume.
        using var archive = new MemoryStream();
        await using (var tar = new TarWriter(new GZipStream(archive, CompressionLevel.Fastest, leaveOpen: true)))
        {
            foreach (var entry in entries)
            {
                await tar.WriteEntryAsync(entry).ConfigureAwait(false);
            }
        }

        archive.Position = 0;
        await Engine.CallAsync(c => engine.Client.Containers.ExtractArchiveToContainerAsync(
            container, new CopyToContainerParameters { Path = directory }, archive, c)).ConfigureAwait(false);
    }

    /// <summary>A file; without content a directory.</summary>
    public static GnuTarEntry Entry(
        string name, UnixFileMode mode, byte[]? content = null, int owner = ContainerLayout.UserId)
    {
        var entry = new GnuTarEntry(content is null ? TarEntryType.Directory : TarEntryType.RegularFile, name)
        {
            Mode = mode, Uid = owner, Gid = owner,
        };
        if (content is not null)
        {
            entry.DataStream = new MemoryStream(content);
        }

        return entry;
    }
}
