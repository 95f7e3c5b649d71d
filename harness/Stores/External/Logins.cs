using System.Security.Cryptography;
using System.Text.Json;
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
        return overlay is null || (file.Path is not null && Conflicts(file, overlay)) ? file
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

    /// <summary>Returns the bundled store that a description is, or extends with the same kind of client.</summary>
    private static string? BundledStoreOf(SystemFile file)
    {
        if (file.Path is null)
        {
            return ExternalSystems.TextOf(file.Name) == file.Text ? file.Name : null;
        }

        var parent = ExternalSystems.Find(file.Like ?? "");
        return parent?.File.Client.Kind == file.Client.Kind ? parent?.Name : null;
    }

    /// <summary>
    /// Returns true if a user's description sets up its own server or login, which the bundled login would replace.
    /// </summary>
    private static bool Conflicts(SystemFile file, JsonPart overlay)
    {
        var own = JsonPart.Parse(file.Path!, file.Text);
        var isOwnServer = own["start"]?["program"] is not null && own["start"]?["arguments"] is not null;
        var roles = overlay["start"]?["roles"]?.Members.Select(role => role.Name) ?? [];
        var hasOtherRoles = own["start"]?["roles"] is not null && roles.Except(file.Start.Roles.Keys).Any();
        var hasOwnLogin = LoginSettings.Any(name => own["client"]?["settings"]?[name] is not null)
            || file.Text.Contains(Placeholders.Secret, StringComparison.Ordinal);
        return isOwnServer || hasOtherRoles || hasOwnLogin || SharesKey(own, overlay);
    }

    private static bool SharesKey(JsonPart own, JsonPart overlay) =>
        own.Kind != JsonValueKind.Object || overlay.Kind != JsonValueKind.Object
        || own.Members.Any(member => overlay[member.Name] is { } other && SharesKey(member.Value, other));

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
