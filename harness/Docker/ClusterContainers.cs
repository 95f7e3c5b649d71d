using System.Collections.Concurrent;
using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Timing;

namespace Testbed.Harness.Docker;

/// <summary>
/// Creates the containers of one cluster. The containers drop all Linux capabilities, and are labelled so that cleanup
/// can find them. Methods throw <see cref="EngineException"/> on failure.
/// </summary>
internal sealed class ClusterContainers(Engine engine, ClusterOptions options)
{
    /// <summary>
    /// The mode of a node's data files, which are world-writable because the image's user is unknown. Containers have
    /// no capabilities, so even root could not otherwise write to another user's files.
    /// </summary>
    public const UnixFileMode Anybody = (UnixFileMode)0b111_111_111;

    private readonly ConcurrentDictionary<string, bool> _warnings = new(StringComparer.Ordinal);

    public Engine Engine => engine;

    public string Id { get; } = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(5));

    public string Name => "testbed-" + Id;

    public Dictionary<string, string> Labels =>
        new(ContainerLabels.Of(Id, options.Owner)) { [HarnessContainer.Label] = engine.OwnContainer ?? "" };

    /// <summary>The warnings that the engine returned while creating containers.</summary>
    public IEnumerable<string> Warnings => _warnings.Keys;

    /// <summary>Returns the base parameters for a container without a network. The caller adds to them.</summary>
    public CreateContainerParameters Plan(string part, string image, IEnumerable<string> arguments) => new()
    {
        Name = $"{Name}-{part}",
        Image = image,
        Cmd = [.. arguments],
        Labels = new Dictionary<string, string>(Labels) { [ContainerLabels.Node] = part },
        // Disable Docker's health check. The harness probes the nodes itself, ten times as often.
        Healthcheck = new HealthcheckConfig { Test = ["NONE"] },
        HostConfig = new HostConfig
        {
            NetworkMode = "none",
            CapDrop = ["ALL"],
            SecurityOpt = engine.IsSnap ? [] : ["no-new-privileges"],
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
        var made = await Engine.CallAsync(c => engine.Client.Containers.CreateContainerAsync(plan, c));
        foreach (var warning in made.Warnings ?? [])
        {
            _warnings[warning] = true;
        }

        return made.ID;
    }

    /// <summary>
    /// Creates a server container on the cluster's network and copies the cluster's certificates into it.
    /// </summary>
    public async Task<string> CreateServerAsync(
        CreateContainerParameters plan, DockerNetwork network, string address, ContainerAccess access)
    {
        var bindings = access.BindingsOf(address);
        plan.ExposedPorts = bindings.Keys.ToDictionary(port => port, _ => default(EmptyStruct));
        plan.HostConfig!.PortBindings = bindings;
        plan.HostConfig.NetworkMode = network.Id;
        plan.NetworkingConfig = network.Endpoint(address);
        var container = await CreateAsync(plan);
        if (options.Certificates is { } certificates)
        {
            // Copy the certificates into the container. They would not stay secret in the image, which other users may
            // run, or in environment variables, which the Docker API exposes.
            var directory = ContainerLayout.CertificateDirectory[1..] + "/";
            await PutAsync(container, "/",
            [
                Entry(directory, UnixFileMode.UserRead | UnixFileMode.UserExecute),
                .. Directory.EnumerateFiles(certificates, "*.pem").Select(file =>
                    Entry(directory + Path.GetFileName(file), UnixFileMode.UserRead, File.ReadAllBytes(file))),
            ]);
        }

        return container;
    }

    /// <summary>Runs a container until it exits or times out, then removes it.</summary>
    public async Task<ProgramResult> RunAsync(CreateContainerParameters plan, TimeSpan timeout)
    {
        plan.Name = "";
        var id = await CreateAsync(plan);
        try
        {
            var running = await RunningContainer.StartAsync(engine, id);
            var exit = await TimeProvider.System.WithinAsync(timeout, running.Exit.WaitAsync, CancellationToken.None);
            var (output, errors) = await running.OutputAsync("all");
            return new ProgramResult(exit?.Code ?? -1, output, exit is null ? errors + "\n(timed out)\n" : errors);
        }
        finally
        {
            await Removal.ContainerAsync(engine.Client.Containers, id);
        }
    }

    /// <summary>Creates a node's data directory in a container, with the given files in it.</summary>
    public Task PutFilesAsync(string container, IReadOnlyDictionary<string, string> files, int owner)
    {
        var data = ContainerLayout.DataDirectory[1..] + "/";
        var directories = files.Keys.Select(name => data + name).Prepend(data)
            .SelectMany(path => path.Index().Where(c => c.Item == '/').Select(slash => path[..(slash.Index + 1)]));
        return PutAsync(container, "/",
        [
            .. directories.Distinct().Select(directory => Entry(directory, Anybody, owner: owner)),
            .. files.Select(file => Entry(data + file.Key, Anybody, Encoding.UTF8.GetBytes(file.Value), owner)),
        ]);
    }

    /// <summary>Extracts files into a directory of a container. The container need not be running.</summary>
    public async Task PutAsync(string container, string directory, IEnumerable<TarEntry> entries)
    {
        // Compress the archive, because the large filler file of the disk-full fault contains only zeros.
        using var archive = new MemoryStream();
        await using (var tar = new TarWriter(new GZipStream(archive, CompressionLevel.Fastest, leaveOpen: true)))
        {
            foreach (var entry in entries)
            {
                await tar.WriteEntryAsync(entry);
            }
        }

        archive.Position = 0;
        await Engine.CallAsync(c => engine.Client.Containers.ExtractArchiveToContainerAsync(
            container, new CopyToContainerParameters { Path = directory }, archive, c));
    }

    /// <summary>Creates a tar entry for a file, or for a directory if the content is null.</summary>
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
