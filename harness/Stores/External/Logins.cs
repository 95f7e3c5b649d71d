using System.Security.Cryptography;
using Testbed.Client;
using Testbed.Harness.Machine;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>
/// Gives a generated login to the bundled stores whose clients can run programs or write files. The files in
/// <c>Logins</c> hold the keys for that. They are separate from the descriptions, which also serve for running stores.
/// </summary>
internal static class Logins
{
    /// <summary>The name of the password's placeholder, and of its file in a long-lived cluster.</summary>
    public const string Password = "generated_password";

    private const string Certificate = "generated_certificate";
    private const string Key = "generated_key";

    private static readonly string[] LoginSettings = ["user", "password", "sentinel_user", "sentinel_password"];

    // One login serves all runs of a command, because each run resolves its options many times.
    private static readonly string OwnPassword = RandomNumberGenerator.GetHexString(32, lowercase: true);
    private static readonly Lazy<(string Certificate, string Key)> OwnCertificate = new(ClusterCertificate.Create);

    /// <summary>Returns the description with a login, or unchanged if no bundled login fits it.</summary>
    /// <param name="directory">The directory that <see cref="Save"/> wrote, or null for this process's login.</param>
    public static SystemFile AddTo(SystemFile file, string? directory = null)
    {
        if (file.HasGeneratedLogin || BundledStoreOf(file) is not { } store)
        {
            return file;
        }

        var overlay = ExternalSystems.OverlayOf(ExternalSystems.LoginPrefix, store);
        return overlay is null ? file
            : Read(Path.GetFileName(file.Path) ?? store, file.Text, overlay, directory) with { Path = file.Path };
    }

    /// <summary>Parses a description with an overlay that may use the placeholders of a generated login.</summary>
    public static SystemFile Read(string name, string text, JsonPart overlay, string? directory = null)
    {
        var values = overlay.All.SelectMany(part => Placeholders.Names(part.Text)).Where(IsGenerated).Distinct()
            .ToDictionary(each => each, each => directory is null ? OwnValue(each) : SavedValue(directory, each));
        return SystemFile.Read(name, text, overlay: overlay, values: values);
    }

    /// <summary>Saves a description's login for later commands, so that only the user can read it.</summary>
    public static void Save(SystemFile file, string directory)
    {
        UserDirectories.MakePrivate(directory);
        foreach (var (name, value) in file.Variables.Where(variable => IsGenerated(variable.Key)))
        {
            File.WriteAllText(Path.Combine(directory, name), value);
        }
    }

    /// <summary>
    /// Returns the bundled store that a description is or extends. Returns null if the user's description changes how
    /// the nodes start or how the client logs in, because the bundled login might then lock its own programs out.
    /// </summary>
    private static string? BundledStoreOf(SystemFile file)
    {
        if (file.Path is null)
        {
            return ExternalSystems.TextOf(file.Name) == file.Text ? file.Name : null;
        }

        if (ExternalSystems.Find(file.Like ?? "") is not { } parent || parent.File.Client.Kind != file.Client.Kind)
        {
            return null;
        }

        var own = JsonPart.Parse(file.Path, file.Text);
        var changesStart = own.Members.Any(member =>
            JsonPart.Plain(member.Name) == "start" && member.Value.Members is not [("arguments", _)]);
        var hasOwnLogin = LoginSettings.Any(name => own["client"]?["settings"]?[name] is not null)
            || file.Text.Contains(Placeholders.Secret, StringComparison.Ordinal);
        return changesStart || hasOwnLogin ? null : parent.Name;
    }

    private static bool IsGenerated(string placeholder) => placeholder is Password or Certificate or Key;

    private static string OwnValue(string placeholder) => placeholder switch
    {
        Certificate => OwnCertificate.Value.Certificate,
        Key => OwnCertificate.Value.Key,
        _ => OwnPassword,
    };

    private static string SavedValue(string directory, string placeholder)
    {
        try
        {
            return File.ReadAllText(Path.Combine(directory, placeholder));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"the cluster's login in {directory} cannot be read; "
                + "use the account that started the cluster, or remove it with: harness cluster down");
        }
    }
}
