using System.Formats.Tar;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Docker.Images;

namespace Testbed.Harness.Clusters.Docker;

/// <summary>
/// Gives a container the cluster's certificate before it starts. It lies in the container alone: not in the
/// image, which others may run, nor in variables, which the engine shows.
/// </summary>
internal static class ContainerCertificate
{
    private const string Name = "certificates";

    /// <summary>Where a container finds it; null where there is none.</summary>
    public static string? PathIn(string? certificates) => certificates is null ? null : "/" + Name;

    /// <summary>Copies the folder's files, for the container's user alone.</summary>
    public static async Task PutAsync(Engine engine, string container, string? certificates)
    {
        if (certificates is null)
        {
            return;
        }

        using var archive = new MemoryStream();
        await using (var tar = new TarWriter(archive, TarEntryFormat.Gnu, leaveOpen: true))
        {
            await tar.WriteEntryAsync(Owned(new GnuTarEntry(TarEntryType.Directory, Name + "/")
            {
                Mode = UnixFileMode.UserRead | UnixFileMode.UserExecute,
            })).ConfigureAwait(false);
            foreach (var file in Directory.EnumerateFiles(certificates, "*.pem"))
            {
                await using var content = File.OpenRead(file);
                var entry = new GnuTarEntry(TarEntryType.RegularFile, $"{Name}/{Path.GetFileName(file)}")
                {
                    Mode = UnixFileMode.UserRead, DataStream = content,
                };
                await tar.WriteEntryAsync(Owned(entry)).ConfigureAwait(false);
            }
        }

        await Engine.CallAsync(async cancel =>
        {
            archive.Position = 0;
            await engine.Client.Containers.ExtractArchiveToContainerAsync(
                container, new CopyToContainerParameters { Path = "/" }, archive, cancel).ConfigureAwait(false);
        }).ConfigureAwait(false);
    }

    private static GnuTarEntry Owned(GnuTarEntry entry)
    {
        (entry.Uid, entry.Gid) = (ContainerLayout.UserId, ContainerLayout.UserId);
        return entry;
    }
}
