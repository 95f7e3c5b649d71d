using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Testbed.Evaluation;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Machine;
using Testbed.Harness.Stores.Redaction;
using Testbed.Injectors;

namespace Testbed.Harness.Attached.Faults;

/// <summary>An undo command as it is stored.</summary>
/// <param name="Owner">The harness that injected the fault. See <see cref="ContainerLabels.Owner"/>.</param>
/// <param name="Command">The program and its arguments, with <c>{env:NAME}</c> in place of each secret.</param>
internal sealed record StoredCommand(
    string Schema, string Owner, string Node, string Condition, string[] Command, string Directory, int TimeoutSeconds);

/// <summary>
/// Undoes a fault that a description's command has injected. An entry is a file that only this user can write, because
/// whoever can write one chooses the program that <c>cluster prune</c> runs.
/// </summary>
internal sealed partial class CommandUndo(string path, string name, string condition, Func<Task> apply) : IUndoEntry
{
    public const string Schema = "testbed.undo/1";

    private const UnixFileMode ReadAndWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnerOnly = ReadAndWrite | UnixFileMode.UserExecute;

    public static string DefaultDirectory => Path.Combine(UserDirectories.State, "undo");

    public string Name => name;

    public string Condition => condition;

    public string Advice => $"to try again: harness cluster prune; if the node is well, delete {path}";

    /// <summary>Stores a command. If that fails, it warns, and only this process can undo the fault.</summary>
    /// <param name="apply">Runs the command with the secrets that this process knows.</param>
    public static CommandUndo Add(string directory, StoredCommand stored, Func<Task> apply, Action<string> warn)
    {
        var path = Path.Combine(directory, $"{Guid.NewGuid():N}.json");
        try
        {
            if (stored.Command.Length > 0)
            {
                Write(path, stored);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warn($"if the harness is killed, {stored.Node} will stay {stored.Condition}, because its undo command cannot be stored: {e.Message}");
        }

        return new CommandUndo(path, stored.Node, stored.Condition, apply);
    }

    /// <summary>Undoes the faults of dead harnesses, or of all. Counts the successes and the failures.</summary>
    public static async Task<(int Undone, int Left)> PruneAsync(
        string directory, bool all, Action<string> tell, TimeProvider time)
    {
        void Tell(string line) => tell(TableLayout.Printable(line));
        var log = new UndoLog(Tell) { Tell = Tell, IsParallel = true };
        var refused = 0;
        foreach (var path in Directory.Exists(directory) ? Directory.GetFiles(directory, "*.json") : [])
        {
            try
            {
                var stored = Read(path);
                if (all || !ContainerLabels.MayLive(stored.Owner))
                {
                    log.Add(new CommandUndo(path, stored.Node, stored.Condition, () => RunAsync(stored, path, time)));
                }
            }
            catch (FileNotFoundException)
            {
                // A running harness has just undone this fault.
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
            {
                refused++;
                Tell($"did not run the undo command in {path}: {e.Message}; undo the fault yourself, and delete the file");
            }
        }

        var (undone, left) = await log.TryUndoAsync();
        return (undone, left + refused);
    }

    public Task ApplyAsync() => apply();

    public Task ForgetAsync()
    {
        if (File.Exists(path))
        {
            File.Delete(path);
        }

        return Task.CompletedTask;
    }

    private static void Write(string path, StoredCommand stored)
    {
        var directory = Path.GetDirectoryName(path)!;
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(directory);
        }
        else
        {
            Directory.CreateDirectory(directory, OwnerOnly);
            options.UnixCreateMode = ReadAndWrite;
        }

        RequirePrivate(directory);
        using (var file = new FileStream(path + ".new", options))
        {
            JsonSerializer.Serialize(file, stored, StoredCommandJson.Default.StoredCommand);
        }

        File.Move(path + ".new", path);
    }

    private static StoredCommand Read(string path)
    {
        // Check the open file, since another user might exchange a directory above it after a check by name.
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete);
        RequirePrivate(Path.GetDirectoryName(path)!);
        if (!OperatingSystem.IsWindows())
        {
            uint? owner = OperatingSystem.IsLinux() ? Linux.Stat(file.SafeFileHandle).User : null;
            RequirePrivate("the file", File.GetUnixFileMode(file.SafeFileHandle), owner);
        }

        var stored = JsonSerializer.Deserialize(file, StoredCommandJson.Default.StoredCommand);
        return stored is { Schema: Schema, TimeoutSeconds: > 0 } && !stored.Command.Contains(null)
            ? stored : throw new JsonException($"its format is not {Schema}");
    }

    // On Windows, the access rules of the user's profile protect the directory.
    private static void RequirePrivate(string directory)
    {
        if (!OperatingSystem.IsWindows())
        {
            var owner = OperatingSystem.IsLinux() ? Linux.Stat(directory, followsLink: true)?.User : null;
            RequirePrivate(directory, File.GetUnixFileMode(directory), owner);
        }
    }

    /// <param name="owner">Null if unknown. Apart from root, only the owner can open what has this mode.</param>
    private static void RequirePrivate(string what, UnixFileMode mode, uint? owner)
    {
        var isShared = (mode & ~(OwnerOnly | UnixFileMode.SetGroup)) != 0;
        if (isShared || (owner is not null && owner != DirectoryOwner.GetUser()))
        {
            throw new IOException($"other users have access to {what}");
        }
    }

    private static async Task RunAsync(StoredCommand stored, string path, TimeProvider time)
    {
        Dictionary<string, string> secrets = [];
        string[] words = [.. stored.Command.Select(word => Variable().Replace(word, ValueOf))];
        var text = string.Join(' ', stored.Command.Select(ShellWord.Quote));
        var printed = "";
        var command = new DescribedCommand(words, text, stored.Directory, TimeSpan.FromSeconds(stored.TimeoutSeconds))
        {
            Name = text, Tell = line => printed = "; its output ends with: " + line,
        };
        var log = Path.ChangeExtension(path, "log");
        try
        {
            await command.RunAsync(log, new Redactor(secrets.Where(each => each.Key.Length > 0)).Redact, time);
        }
        catch (NodeControlException e)
        {
            // This error is only printed, so it may quote the command.
            throw new NodeControlException(e.Message + printed);
        }
        finally
        {
            // The command may have printed a secret.
            File.Delete(log);
        }

        string ValueOf(Match placeholder)
        {
            var variable = placeholder.Groups[1].Value;
            var value = Environment.GetEnvironmentVariable(variable)
                ?? throw new NodeControlException($"its undo command needs a value that was not stored; set the environment variable {variable}");
            secrets[value] = placeholder.Value;
            return value;
        }
    }

    [GeneratedRegex(@"\{env:(\w+)\}")]
    private static partial Regex Variable();
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(StoredCommand))]
internal sealed partial class StoredCommandJson : JsonSerializerContext;
