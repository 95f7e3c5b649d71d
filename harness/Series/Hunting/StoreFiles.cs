using System.Text.RegularExpressions;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores.External;
using Testbed.Harness.Stores.Syntax;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// Collects the files needed to start a store on another machine: the store description and the files that it
/// references.
/// </summary>
/// <param name="directory">The directory to copy the files to.</param>
/// <param name="description">The store description file, or null for a built-in store.</param>
internal sealed partial class StoreFiles(string directory, SystemFile? description)
{
    public const string Name = "store";

    private const long MaxBytes = 64 << 20;
    private const int MaxFiles = 500;
    private const string Here = "{here}";

    /// <summary>The files that were not copied and that the recipient must supply, each with the reason.</summary>
    public SortedSet<string> LeftOut { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns true for a standard system path, which reveals nothing about this machine.</summary>
    public static bool IsCommon(string path) => Common().IsMatch(path);

    /// <summary>
    /// Copies the store description and the files that it references, and rewrites its paths to point to the copies.
    /// Returns the file name of the store description.
    /// </summary>
    public string AddDescription()
    {
        var (file, text, before) = (description!, description!.Text, "");
        var renamed = new Dictionary<string, string>();
        foreach (var part in JsonPart.Parse(file.Name, text).All)
        {
            foreach (var word in Words().Matches(part.Text).Select(match => match.Value).Prepend(part.Text).Distinct())
            {
                var path = Path.GetFullPath(
                    word.Replace(Here, file.Here, StringComparison.Ordinal).Replace('\0', '?'), file.Here);
                var isOwn = path.StartsWith(file.Here + Path.DirectorySeparatorChar, StringComparison.Ordinal);
                if ((isOwn || !IsCommon(path)) && !file.Here.StartsWith(path, StringComparison.Ordinal)
                    && (File.Exists(path) || (Directory.Exists(path) && word.Contains('/', StringComparison.Ordinal))))
                {
                    var lead = (part.Path + before + part.Text).Replace(word, "", StringComparison.Ordinal);
                    var name = Add(
                        path, isOwn ? Path.GetRelativePath(file.Here, path) : null, SecretName().IsMatch(lead));
                    if (!isOwn || Path.IsPathRooted(word))
                    {
                        renamed[word] = $"{Here}/{name}";
                    }
                }
            }

            before = part.Text is ['-', ..] ? part.Text : "";
        }

        text = renamed.OrderByDescending(each => each.Key.Length)
            .Aggregate(text, (all, each) => all.Replace(each.Key, each.Value, StringComparison.Ordinal));
        var own = Path.GetFileName(file.Path)!;
        Directory.CreateDirectory(directory);
        File.WriteAllText(Path.Combine(directory, own), text);
        return own;
    }

    /// <summary>
    /// Copies a file, or a subdirectory of the store description's directory. Returns the relative path of the copy.
    /// </summary>
    /// <param name="name">The path relative to the store description's directory. Null for a file outside that
    /// directory, which is copied into <c>other/</c>.</param>
    public string Add(string path, string? name = null, bool isSecret = false)
    {
        var (isOwn, isDirectory) = (name is not null, Directory.Exists(path));
        name ??= "other/" + Path.GetFileName(Path.TrimEndingDirectorySeparator(path));
        var inside = isDirectory && isOwn ? Directory.EnumerateFiles(path, "*", new EnumerationOptions
        {
            RecurseSubdirectories = true, AttributesToSkip = FileAttributes.Hidden | FileAttributes.ReparsePoint,
        }).Take(MaxFiles + 1).ToList() : [];
        var why = isDirectory ? (!isOwn || inside.Count > MaxFiles ? "a whole directory" : null)
            : new FileInfo(path).Length > MaxBytes ? "too large"
            : isSecret || HoldsSecret(path) ? "may contain a secret" : null;
        if (why is not null)
        {
            LeftOut.Add($"{Name}/{name} ({why})");
        }
        else if (isDirectory)
        {
            inside.ForEach(each => Add(each, Path.Join(name, Path.GetRelativePath(path, each)), isSecret));
        }
        else
        {
            var copy = Path.Combine(directory, name);
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(path, copy, overwrite: true);
        }

        return name;
    }

    private bool HoldsSecret(string path)
    {
        var text = File.ReadAllText(path);

        // Search only text files. A binary may contain a PEM marker or a short password without holding a secret.
        return SecretName().IsMatch(Path.GetFileName(path)) || (!text.Contains('\0', StringComparison.Ordinal)
            && (text.Contains("PRIVATE KEY-----", StringComparison.Ordinal) || description?.Secrets.AreIn(text) == true
                || YcsbLogin.HasPassword(new WorkloadFile(path, text).ReadProperties(out _))));
    }

    [GeneratedRegex(@"^/([^/]*/?$|(usr|s?bin|lib\w*|etc|dev|proc|sys)/)")]
    private static partial Regex Common();

    [GeneratedRegex(@"[^\s=,;:'""]+")]
    private static partial Regex Words();

    [GeneratedRegex(@"pass(word|wd|file)|secret|token|credential|(?<![a-z])key(file)?(?![a-z])|^\.|\.(env|pfx|p12|jks)$", RegexOptions.IgnoreCase)]
    private static partial Regex SecretName();
}
