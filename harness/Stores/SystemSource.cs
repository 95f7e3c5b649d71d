using System.Text;
using Testbed.Harness.Stores.External;
using Testbed.Harness.Stores.Redaction;

namespace Testbed.Harness.Stores;

/// <summary>The text that describes a store, and the secrets in it. It is empty for a built-in store.</summary>
internal sealed class SystemSource(SystemFile? file)
{
    /// <summary>The path of the user's own description, or null if the store's name suffices to find it.</summary>
    public string? Path => file?.Path;

    /// <summary>The text of the user's description, if it has no secrets and so works in another process.</summary>
    public string? PortableText => file is { Path: not null, Secrets.Redactor.IsEmpty: true } ? file.Text : null;

    /// <summary>True if the user has stated how many nodes may fail, and has not inherited that.</summary>
    public bool StatesTolerance => file is { Path: not null, OwnsTolerance: true };

    /// <summary>True if the user's description inherits from no other.</summary>
    public bool StandsAlone => file is { Path: not null, Like: null, IncludesFiles: false };

    /// <summary>Returns the text with its variables expanded, because their values may be file paths.</summary>
    public string Expand()
    {
        var text = new StringBuilder(file?.Text);
        foreach (var (name, value) in file?.EnvironmentValues ?? [])
        {
            // Also append the value, because the variable may appear only in a store description that this one extends.
            text.Replace($"{{{name}}}", value).Append('\n').Append(value);
        }

        return text.ToString();
    }

    /// <inheritdoc cref="SystemFile.Save"/>
    public void Save(string path) => file?.Save(path);

    /// <summary>Keeps the description's passwords out of all that this process prints.</summary>
    public void HidePasswords() => Redactor.Learn(file?.Secrets.Certain ?? []);

    /// <summary>Removes the secrets from the logs in a directory, and returns any warnings.</summary>
    public IReadOnlyList<string> RedactLogs(string directory) => file?.Secrets.Redactor.RedactLogs(directory) ?? [];
}
