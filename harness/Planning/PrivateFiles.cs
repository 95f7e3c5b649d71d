using System.Text.Json;
using System.Text.Json.Nodes;
using Testbed.Harness.Machine;
using Testbed.Harness.Options;
using Testbed.Results;

namespace Testbed.Harness.Planning;

/// <summary>
/// Keeps the texts of a run that may hold secrets: the values of environment variables, and users' commands with their
/// output. They are outside the run's directory, which people share, and only the user can read them. A run does not
/// depend on these files, so a failure to write them is ignored.
/// </summary>
internal sealed class PrivateFiles(string runId)
{
    private static readonly Lazy<string> Temporary = new(() => Directory.CreateTempSubdirectory("testbed-").FullName);

    public string DirectoryPath { get; } = Path.Combine(UserDirectories.State, "private", Path.GetFileName(runId));

    public string TriggerLog => Path.Combine(DirectoryPath, "trigger.log");

    private string ValuesPath => Path.Combine(DirectoryPath, "values.json");

    /// <summary>Saves the values that <c>rerun</c> needs, by the names of their variables or options.</summary>
    public void Save(RunRequest run)
    {
        JsonObject values = [];
        foreach (var (name, value) in run.Variables.Hidden)
        {
            values[name] = value;
        }

        if (run.Faults.Trigger is { } trigger)
        {
            values[Flags.Trigger.Name] = trigger;
        }

        if (values.Count > 0)
        {
            Append(ValuesPath, values.ToJsonString());
        }
    }

    /// <summary>Returns a saved value. Returns null for anybody but the run's owner, and on another machine.</summary>
    public string? Find(string name)
    {
        try
        {
            var text = new DiskGuard().Try(() => File.ReadAllText(ValuesPath));
            return JsonNode.Parse(text ?? "{}")?[name]?.ToString();
        }
        catch (JsonException)
        {
            // The disk was full when the file was written.
            return null;
        }
    }

    /// <summary>Creates and returns the directory, or a temporary one if the user has no writable home.</summary>
    public string MakeDirectory()
    {
        var disk = new DiskGuard();
        if (Path.IsPathRooted(DirectoryPath))
        {
            disk.Try(() => UserDirectories.MakePrivate(DirectoryPath));
        }

        return Path.IsPathRooted(DirectoryPath) && disk.Problem is null ? DirectoryPath : Temporary.Value;
    }

    public void Log(string text) => Append(TriggerLog, text);

    private void Append(string path, string text)
    {
        // Without a home directory the path is relative, and might lead into a repository or the results.
        if (!Path.IsPathRooted(path))
        {
            return;
        }

        new DiskGuard().Try(() =>
        {
            UserDirectories.MakePrivate(DirectoryPath);
            File.AppendAllText(path, text);
        });
    }
}
