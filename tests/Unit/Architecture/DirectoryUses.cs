using System.Text.RegularExpressions;

namespace Testbed.Tests.Unit.Architecture;

/// <summary>That files of one directory name types of the directory beside it.</summary>
/// <param name="Parent">The directory that holds both.</param>
/// <param name="From">Where the types are named.</param>
/// <param name="To">Where they are declared.</param>
/// <param name="Types">Which types, and in which files they are named.</param>
internal sealed record DirectoryUse(string Parent, string From, string To, IReadOnlyList<string> Types);

/// <summary>
/// Finds from the sources of a project which directories use which. A word counts as a type where it stands as
/// one: a member of the same name, declared in the same directory, is told apart by what stands around it.
/// </summary>
internal static partial class DirectoryUses
{
    private const string Modifiers = "(?:(?:public|internal|private|protected|file|static|sealed|abstract|"
        + "partial|readonly|ref|unsafe) )*";

    private static readonly HashSet<string> WordsBeforeTypes =
    [
        "new", "is", "as", "in", "out", "ref", "return", "static", "readonly", "using", "case", "await",
        "throw", "override", "virtual", "abstract", "sealed", "partial", "public", "private", "internal",
        "protected", "required", "const", "event", "async", "params", "scoped", "this", "and", "or", "not",
        "when", "where", "file", "volatile", "else", "yield", "default",
    ];

    private static readonly HashSet<string> WordsAfterValues =
        ["is", "as", "and", "or", "switch", "when", "with", "not", "in"];

    /// <summary>Every pair of directories side by side in which one names types of the other.</summary>
    public static IReadOnlyList<DirectoryUse> Of(string project, string root)
    {
        var files = Directory.EnumerateFiles(project, "*.cs", SearchOption.AllDirectories)
            .Where(file => !SourceText.IsBuilt(file) && SourceText.ProjectOf(file) == project)
            .Order(StringComparer.Ordinal)
            .Select(file => new Source(file, Path.GetDirectoryName(file)!, Plain(File.ReadAllText(file))))
            .ToList();
        var homes = files.SelectMany(file => DeclaredType().Matches(file.Text)
                .Select(match => (Type: match.Groups["name"].Value, file.DirectoryPath)))
            .ToLookup(declared => declared.Type, declared => declared.DirectoryPath, StringComparer.Ordinal);
        var members = files.GroupBy(file => file.DirectoryPath, StringComparer.Ordinal).ToDictionary(
            directory => directory.Key,
            directory => directory.SelectMany(file => Members(file.Text)).ToHashSet(StringComparer.Ordinal),
            StringComparer.Ordinal);

        return [.. from file in files
                   from word in Words(file.Text, members[file.DirectoryPath])
                   where homes.Contains(word) && !homes[word].Contains(file.DirectoryPath)
                   from home in homes[word]
                   let pair = WhereTheyPart(file.DirectoryPath, home)
                   where pair is not null
                   group $"{word} in {Path.GetFileName(file.Path)}" by pair.Value into use
                   select new DirectoryUse(Path.GetRelativePath(root, use.Key.Parent), use.Key.From, use.Key.To,
                       [.. use.Distinct(StringComparer.Ordinal)])];
    }

    /// <summary>Those by which a directory uses itself through others.</summary>
    public static IReadOnlyList<DirectoryUse> InCircles(IReadOnlyList<DirectoryUse> uses) =>
        [.. uses.Where(use =>
            Reaches(use.To, use.From, [.. uses.Where(other => other.Parent == use.Parent)]))];

    private static bool Reaches(string from, string to, IReadOnlyList<DirectoryUse> uses)
    {
        HashSet<string> seen = [from];
        Queue<string> open = new([from]);
        while (open.TryDequeue(out var directory))
        {
            if (directory == to)
            {
                return true;
            }

            foreach (var use in uses.Where(use => use.From == directory && seen.Add(use.To)))
            {
                open.Enqueue(use.To);
            }
        }

        return false;
    }

    private static (string Parent, string From, string To)? WhereTheyPart(string from, string to)
    {
        var (a, b) = (from.Split(Path.DirectorySeparatorChar), to.Split(Path.DirectorySeparatorChar));
        var same = a.Zip(b).TakeWhile(pair => pair.First == pair.Second).Count();
        return same == a.Length || same == b.Length
            ? null : (string.Join(Path.DirectorySeparatorChar, a[..same]), a[same], b[same]);
    }

    private static string Plain(string text) =>
        Quoted().Replace(Comment().Replace(RawText().Replace(text, "\"\""), ""), "\"\"");

    private static IEnumerable<string> Members(string text) =>
        DeclaredMember().Matches(text)
            .Where(match => !WordsBeforeTypes.Contains(match.Groups["type"].Value))
            .Select(match => match.Groups["name"].Value);

    private static IEnumerable<string> Words(string text, HashSet<string> members) =>
        CapitalWord().Matches(text)
            .Where(match => !members.Contains(match.Value) || StandsAsType(text, match))
            .Select(match => match.Value)
            .Distinct(StringComparer.Ordinal);

    private static bool StandsAsType(string text, Match word)
    {
        var after = NameBehind().Match(text, word.Index + word.Length);
        return (after.Success && !WordsAfterValues.Contains(after.Groups["name"].Value))
            || TypeMustFollow().IsMatch(text[Math.Max(0, word.Index - 16)..word.Index]);
    }

    private sealed record Source(string Path, string DirectoryPath, string Text);

    [GeneratedRegex("^" + Modifiers
        + @"(?:class|record struct|record|struct|interface|enum|delegate [\w<>?]+) (?<name>[A-Z]\w*)",
        RegexOptions.Multiline)]
    private static partial Regex DeclaredType();

    [GeneratedRegex(@"(?<type>[\w>?\]]+) (?<name>[A-Z]\w*)\s*(?=\{|=|;|,|\)|\()")]
    private static partial Regex DeclaredMember();

    [GeneratedRegex(@"(?<![.\w])[A-Z]\w*\b(?!\s*(=[^=>]|:[^:]))")]
    private static partial Regex CapitalWord();

    [GeneratedRegex(@"\G(<[^;(){}]*>)?[?\[\]]*\s+(?<name>[a-zA-Z_@]\w*)")]
    private static partial Regex NameBehind();

    [GeneratedRegex(@"(\b(new|is|as|not) |\btypeof\(|[<:] ?)$")]
    private static partial Regex TypeMustFollow();

    [GeneratedRegex("\"\"\".*?\"\"\"", RegexOptions.Singleline)]
    private static partial Regex RawText();

    [GeneratedRegex("//.*")]
    private static partial Regex Comment();

    [GeneratedRegex("""
        "(\\.|[^"\\\n])*"
        """)]
    private static partial Regex Quoted();
}
