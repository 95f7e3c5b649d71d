using System.Text.RegularExpressions;

namespace Testbed.Clients;

/// <summary>A value in a container's configuration, and the variable, argument or file that has it.</summary>
internal sealed record ConfiguredValue(string Text, string Place)
{
    /// <summary>Returns the group <c>value</c> of a match within the text, or null.</summary>
    public ConfiguredValue? Part(Match match) => match.Success ? new(match.Groups["value"].Value, Place) : null;
}

/// <summary>
/// Reads a server's logins from its container, and never guesses a password. Each client knows the conventions of its
/// store's common images.
/// </summary>
internal sealed partial class ContainerLogins(IServerContainer container)
{
    private readonly List<FoundLogin> _logins = [];

    public IServerContainer Container => container;

    /// <summary>Returns the logins, the most privileged first. The last one has no password.</summary>
    public static async Task<List<FoundLogin>> ReadAsync(IServerContainer container, KnownServer server)
    {
        var reader = new ContainerLogins(container);
        await server.ReadLoginsAsync(reader);
        return reader._logins;
    }

    public void Add(string? user, ConfiguredValue? password, string? database = null, string? userDatabase = null)
    {
        if (password is not null && !_logins.Exists(each => each.User == user && each.Password == password.Text))
        {
            _logins.Add(new(user, password.Text, $"{password.Place} of {container.ShortName}")
            {
                Database = database, UserDatabase = userDatabase,
            });
        }
    }

    public void AddWithoutPassword(string? user = null, string? database = null) =>
        _logins.Add(new(user, null, container.ShortName) { Database = database });

    /// <summary>Returns the first of the variables that is set, directly or as the path in its _FILE form.</summary>
    public async Task<ConfiguredValue?> VariableAsync(params string[] names)
    {
        foreach (var name in names)
        {
            if (await FileAsync(container.Variable(name + "_FILE")) is { } text)
            {
                return new ConfiguredValue(text, name + "_FILE");
            }

            if (container.Variable(name) is { } value)
            {
                return new ConfiguredValue(value, name);
            }
        }

        return null;
    }

    /// <summary>Returns an option's value among the arguments, or within a script or a variable of arguments.</summary>
    public async Task<ConfiguredValue?> ArgumentAsync(string option)
    {
        var place = "the argument " + option;
        if (container.Arguments.SkipWhile(word => word != option).ElementAtOrDefault(1) is { } word)
        {
            return word.Length == 0 ? null : new ConfiguredValue(word, place);
        }

        var match = container.Arguments.Concat(container.Variables).SelectMany(text => OptionInScript().Matches(text))
            .FirstOrDefault(each => each.Groups["option"].Value == option);
        if (match is null)
        {
            return null;
        }

        var text = match.Groups["value"].Value;
        if (!match.Groups["literal"].Success && Substitution().Match(text) is { Success: true } substitution)
        {
            text = substitution.Groups["path"].Success
                ? await FileAsync(substitution.Groups["path"].Value) : container.Variable(substitution.Groups["name"].Value);
        }

        return text is [_, ..] ? new ConfiguredValue(text, place) : null;
    }

    /// <summary>Returns the first readable file with such an ending that the container's commands name.</summary>
    public async Task<ConfiguredValue?> ConfigurationAsync(params string[] endings)
    {
        var words = container.Commands.Concat(container.Arguments).SelectMany(text => PathWord().Matches(text));
        var paths = words.Select(word => word.Value)
            .Where(word => endings.Any(ending => word.EndsWith(ending, StringComparison.Ordinal)));
        foreach (var path in paths.Distinct())
        {
            if (await FileAsync(path) is { } text)
            {
                return new ConfiguredValue(text, path);
            }
        }

        return null;
    }

    // As in a shell's $(< file), the line breaks at the end are not part of the value.
    private async Task<string?> FileAsync(string? path) =>
        path is not null && (await container.ReadAsync(path))?.TrimEnd('\n') is [_, ..] text ? text : null;

    [GeneratedRegex("""(?<option>--\w+)[ =]+(?:(?<literal>')(?<value>[^']*)'|"(?<value>[^"]*)"|(?<value>\$\([^)]*\)|[^\s;]+))""")]
    private static partial Regex OptionInScript();

    [GeneratedRegex(@"^\$(?:(?<name>\w+)|\{(?<name>\w+)(?::?\?[^}]*)?\}|\((?:cat |< ?)(?<path>[^\s)]+)\))$")]
    private static partial Regex Substitution();

    [GeneratedRegex(@"[\w./-]+")]
    private static partial Regex PathWord();
}
