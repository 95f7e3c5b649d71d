using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Testbed.Clients;
using Testbed.Harness.Machine.Usage;

namespace Testbed.Harness.Stores.Syntax;

/// <summary>
/// Maps a property to a key in a store description. The key's name is the property name in snake case, its syntax
/// follows from the property's type, and the <c>required</c> modifier makes it mandatory.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class KeyAttribute(string help) : Attribute
{
    public string Help => help;

    /// <summary>The key's name in an earlier release.</summary>
    public string? Former { get; init; }

    /// <summary>True if this key's value can be written in place of the whole section.</summary>
    public bool IsShorthand { get; init; }

    /// <summary>True if the string may be written as an array of lines.</summary>
    public bool TakesLines { get; init; }

    /// <summary>True if the string may be written as an object or array, which is then serialized as JSON.</summary>
    public bool TakesJson { get; init; }

    /// <summary>True if null entries are kept. Otherwise they are treated as missing.</summary>
    public bool KeepsNull { get; init; }

    public int Min { get; init; }

    public int Max { get; init; } = int.MaxValue;
}

/// <summary>
/// The base type for JSON objects in a store description. Each property marked with <see cref="KeyAttribute"/> maps to
/// a JSON key.
/// </summary>
internal abstract record JsonSection
{
    /// <summary>Validates the section after all keys are read, and throws if they are inconsistent.</summary>
    public virtual void Check(JsonPart part)
    {
    }

    /// <summary>Reads a section. Throws <see cref="UsageException"/> with the location of any error.</summary>
    public static T Read<T>(JsonPart part)
        where T : JsonSection => (T)ReadSection(typeof(T), part);

    public static IEnumerable<(string Name, PropertyInfo Property, KeyAttribute Key)> KeysOf(Type section) =>
        from property in section.GetProperties()
        let key = property.GetCustomAttribute<KeyAttribute>()
        where key is not null
        select (JsonNamingPolicy.SnakeCaseLower.ConvertName(property.Name), property, key);

    /// <summary>Returns the allowed values of a type by name, or null if the type has no fixed set of values.</summary>
    public static Dictionary<string, object>? ChoicesOf(Type type) =>
        type == typeof(ClientKind) ? ClientKind.BuiltIn.ToDictionary(kind => kind.Name, object (kind) => kind)
        : !type.IsEnum ? null
        : Enum.GetValues(type).Cast<object>()
            .ToDictionary(value => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString()!));

    /// <summary>Creates the error for a missing key.</summary>
    public static UsageException Lacks(JsonPart part, string name, Type type) =>
        part.Wrong($"is missing the key '{name}'" + (ChoicesOf(type) is { } choices ? $", which must be {OneOf(choices.Keys)}" : ""));

    private static JsonSection ReadSection(Type type, JsonPart part)
    {
        var keys = KeysOf(type).ToList();
        var isShort = part.Kind != JsonValueKind.Object && keys.Exists(each => each.Key.IsShorthand);
        _ = isShort ? part : part.Allowing([.. keys.Select(each => each.Name)]);
        var section = (JsonSection)Activator.CreateInstance(type)!;
        foreach (var (name, property, key) in keys)
        {
            if ((isShort && key.IsShorthand ? part : part[name]) is { } value)
            {
                property.SetValue(section, Read(property.PropertyType, value, key));
            }
            else if (property.IsDefined(typeof(RequiredMemberAttribute)))
            {
                throw Lacks(part, name, property.PropertyType);
            }
        }

        section.Check(part);
        return section;
    }

    private static object Read(Type type, JsonPart part, KeyAttribute key) => type switch
    {
        _ when Nullable.GetUnderlyingType(type) is { } inner => Read(inner, part, key),
        _ when key.TakesJson => part.AsJson(),
        _ when type == typeof(string) => key.TakesLines ? part.AsLines() : part.AsText(),
        _ when type == typeof(IReadOnlyList<string>) => part.AsWords(),
        _ when type == typeof(Regex) => ReadPattern(part),
        _ when type == typeof(bool) => Choose(part, new() { ["true"] = true, ["false"] = false }),
        _ when type == typeof(int) =>
            int.TryParse(part.AsText(), CultureInfo.InvariantCulture, out var number)
            && number >= key.Min && number <= key.Max ? number
            : throw part.Wrong($"must be an integer from {key.Min} to {key.Max}, got '{part.Text}'"),
        _ when ChoicesOf(type) is { } choices => Choose(part, choices),
        { GenericTypeArguments: [var item] } => ReadList(item, part, key),
        { GenericTypeArguments: [var name, var value] } => ReadEntries(name, value, part, key),
        _ => ReadSection(type, part),
    };

    private static Array ReadList(Type item, JsonPart part, KeyAttribute key)
    {
        // Where a list of commands is expected, a flat array of strings is a single command.
        var isOne = item == typeof(IReadOnlyList<string>) && part.Items is [{ Kind: not JsonValueKind.Array }, ..];
        object[] items = [.. (isOne ? [part] : part.AsList()).Select(each => Read(item, each, key))];
        var list = Array.CreateInstance(item, items.Length);
        items.CopyTo(list, 0);
        return list;
    }

    private static IDictionary ReadEntries(Type nameType, Type valueType, JsonPart part, KeyAttribute key)
    {
        var names = ChoicesOf(nameType);
        _ = names is not null ? part.Allowing([.. names.Keys])
            : part.Kind == JsonValueKind.Object ? part : throw part.Wrong("must be an object: { ... }");
        var entries = (IDictionary)Activator.CreateInstance(
            typeof(OrderedDictionary<,>).MakeGenericType(nameType, valueType))!;
        foreach (var (name, value) in part.Members.Where(m => key.KeepsNull || m.Value.Kind != JsonValueKind.Null))
        {
            entries.Add(
                names?.First(known => JsonPart.Plain(known.Key) == JsonPart.Plain(name)).Value ?? name,
                value.Kind == JsonValueKind.Null ? null : Read(valueType, value, key));
        }

        return entries;
    }

    private static Regex ReadPattern(JsonPart part)
    {
        try
        {
            return new Regex(
                part.AsText(), RegexOptions.Multiline | RegexOptions.CultureInvariant, TimeSpan.FromSeconds(1));
        }
        catch (ArgumentException e)
        {
            throw part.Wrong("is not a valid regular expression: " + e.Message);
        }
    }

    private static object Choose(JsonPart part, Dictionary<string, object> choices) =>
        part.AsText().ToLowerInvariant() is var word && choices.TryGetValue(word, out var value) ? value
        : throw part.Wrong($"must be {OneOf(choices.Keys)}; got '{word}'" + Suggestions.Hint(word, choices.Keys));

    private static string OneOf(IReadOnlyCollection<string> words) =>
        words.Count > 2 ? "one of " + string.Join(", ", words) : string.Join(" or ", words);
}
