using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Testbed.Harness.Clusters.Containers;

namespace Testbed.Harness.Docker.Images;

/// <summary>
/// Writes an image in the format of <c>docker load</c>: one layer, a configuration and a manifest. Needs no builder or
/// registry. The same content always produces the same layer.
/// </summary>
internal static class ImageArchive
{
    /// <summary>Hashes the image's settings and the path, permissions and content of every file.</summary>
    public static string HashOf(ProgramFiles program, string architecture)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Append(hash, FormattableString.Invariant(
            $"layout 4;{architecture};{ContainerLayout.UserId};{string.Join(' ', program.Entry)}\n"));
        foreach (var file in Ordered(program))
        {
            using var stream = File.OpenRead(file.Source);
            Append(hash, FormattableString.Invariant($"{file.Path};{file.Executable};"));
            hash.AppendData(SHA256.HashData(stream));
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset())[..16];
    }

    public static void Write(
        Stream target, ProgramFiles program, string architecture, string hash, IReadOnlyList<string> tags)
    {
        using var layer = File.Create(Path.GetTempFileName(), 1 << 16, FileOptions.DeleteOnClose);
        WriteLayer(layer, program);
        layer.Position = 0;
        var layerHash = Convert.ToHexStringLower(SHA256.HashData(layer));
        var config = Configuration(program, architecture, hash, layerHash);
        var (configName, layerName) =
            (Convert.ToHexStringLower(SHA256.HashData(config)) + ".json", layerHash + "/layer.tar");
        using var archive = new TarWriter(target, TarEntryFormat.Gnu, leaveOpen: true);
        Add(archive, configName, new MemoryStream(config));
        layer.Position = 0;
        Add(archive, layerName, layer);
        Add(archive, "manifest.json", new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(
            new[] { new { Config = configName, RepoTags = tags, Layers = new[] { layerName } } })));
    }

    private static void WriteLayer(Stream layer, ProgramFiles program)
    {
        using var tar = new TarWriter(layer, TarEntryFormat.Gnu, leaveOpen: true);
        var directories = new SortedSet<string>(StringComparer.Ordinal) { "tmp" };
        foreach (var file in Ordered(program))
        {
            for (var slash = file.Path.LastIndexOf('/'); slash
                > 0; slash = file.Path.LastIndexOf('/', slash - 1))
            {
                directories.Add(file.Path[..slash]);
            }
        }

        foreach (var directory in directories)
        {
            tar.WriteEntry(DirectoryPath(directory, directory == "tmp" ? Mode("1777") : Mode("755"), 0));
        }

        tar.WriteEntry(DirectoryPath(program.WorkDirectory, Mode("755"), ContainerLayout.UserId));
        foreach (var file in Ordered(program))
        {
            using var content = File.OpenRead(file.Source);
            Add(tar, file.Path, content, file.Executable ? "755" : "644");
        }
    }

    private static GnuTarEntry DirectoryPath(string path, UnixFileMode mode, int owner) =>
        new(TarEntryType.Directory, path + "/")
    {
        Mode = mode,
        Uid = owner,
        Gid = owner,
        ModificationTime = DateTimeOffset.UnixEpoch,
    };

    private static byte[] Configuration(
        ProgramFiles program, string architecture, string hash, string layerHash)
    {
        const long Second = 1_000_000_000;
        var created = DateTime.UtcNow;
        return JsonSerializer.SerializeToUtf8Bytes(new
        {
            architecture,
            os = "linux",
            created,
            config = new
            {
                Healthcheck = program.Health is not { } command ? null : new
                {
                    Test = command.Prepend("CMD"), Interval = 5 * Second, Timeout = 3 * Second,
                    StartPeriod = 20 * Second, Retries = 5,
                },
                User = program.BeginsAsRoot
                    ? "" : FormattableString.Invariant($"{ContainerLayout.UserId}:{ContainerLayout.UserId}"),
                Entrypoint = program.Entry,
                WorkingDir = "/" + program.WorkDirectory,
                StopSignal = "SIGTERM",

                // PATH includes the root directory, where standalone programs are stored.
                Env = (string[])["PATH=/usr/bin:/bin:/",
                    "DOTNET_EnableDiagnostics=0", "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1",
                    "DOTNET_gcServer=0", .. program.Variables],
                Labels = new Dictionary<string, string>
                {
                    [ContainerLabels.Image] = hash,
                    [ContainerLabels.Title] = program.Title,
                    [ContainerLabels.Build] = program.Build,
                },
            },
            rootfs = new { type = "layers", diff_ids = new[] { "sha256:" + layerHash } },
            history = new[] { new { created, created_by = "harness" } },
        });
    }

    private static void Add(TarWriter archive, string name, Stream content, string mode = "644") =>
        archive.WriteEntry(new GnuTarEntry(TarEntryType.RegularFile, name)
        {
            DataStream = content,
            Mode = Mode(mode),
            ModificationTime = DateTimeOffset.UnixEpoch,
        });

    private static IEnumerable<ImageFile> Ordered(ProgramFiles program) =>
        program.Files.OrderBy(f => f.Path, StringComparer.Ordinal);

    private static UnixFileMode Mode(string octal) => (UnixFileMode)Convert.ToInt32(octal, 8);

    private static void Append(IncrementalHash hash, string text) =>
        hash.AppendData(Encoding.UTF8.GetBytes(text));
}
