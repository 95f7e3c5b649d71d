using System.Text.RegularExpressions;
using Testbed.Harness.Runs.Specs;
using Testbed.Reports;

namespace Testbed.Harness.Series.Comparing;

/// <summary>An option of a run, or one property of its workload.</summary>
internal sealed record VariedOption(Flag Flag, string? Property = null)
{
    public string Name => Property ?? Flag.Name[2..];

    /// <summary>Takes <c>rate</c>, <c>--rate</c>, or <c>p.recordcount</c> for a property.</summary>
    public static VariedOption Read(string text)
    {
        var name = text.Trim().TrimStart('-');
        if (name.Split('.', 2) is ["p" or "property", { Length: > 0 } property])
        {
            return new VariedOption(Flags.Properties, property);
        }

        var flag = Flags.Find("--" + name.ToLowerInvariant()) ?? Flags.Find("-" + name) ?? throw new FormatException(
            $"a run has no option '{name}'"
            + (Suggestions.Hint(name, Flags.All.Select(each => each.Name[2..])) is { Length: > 0 } hint
                ? hint : $"; for a workload property, write p.{name}"));
        return flag.Section == Flags.OfOutput || flag == Flags.Results
            ? throw new FormatException($"{flag.Name} must be the same for all runs of a comparison")
            : new VariedOption(flag);
    }
}

/// <summary>
/// A side, or a value of <c>--vary</c>: the value of one option, and behind it further options that go with
/// it, as in <c>ecc code=5,1</c>.
/// </summary>
/// <param name="Text">As it was written.</param>
/// <param name="Settings">The first option, then the others.</param>
/// <param name="Name">What <c>as=NAME</c> calls it.</param>
internal sealed partial record Variant(
    string Text, IReadOnlyList<(VariedOption Option, string Text)> Settings, RunSpec Spec, string? Name)
{
    /// <summary>Stands for an option that is left out.</summary>
    private const string None = "none";

    public static Variant Read(VariedOption first, string text, string directory)
    {
        string[][] further = [.. NextOption().Split(text.Trim()).Skip(1).Select(word => word.Split('=', 2))];
        List<(VariedOption Option, string Text)> settings =
        [
            (first, NextOption().Split(text.Trim())[0]),
            .. further.Where(pair => pair[0] != "as").Select(pair => (VariedOption.Read(pair[0]), pair[1])),
        ];
        if (settings.Find(setting => setting.Text.Length == 0).Option is { } empty)
        {
            throw new FormatException($"a value of {empty.Name} is empty; {None} leaves the option out");
        }

        try
        {
            var spec = RunSpec.Read(
                from setting in settings
                where setting.Text != None || setting.Option.Flag == Flags.Strategy
                select new FlagText(
                    setting.Option.Flag, setting.Option.Property is { } name ? $"{name}={setting.Text}" : setting.Text,
                    Origin.Given),
                directory);
            return settings.Where(setting => !setting.Option.Flag.Form.IsRepeatable).CountBy(setting => setting.Option)
                .All(option => option.Value == 1)
                ? new Variant(text.Trim(), settings, spec, Array.Find(further, pair => pair[0] == "as")?[1])
                : throw Forms.Wrong(text, "sets an option twice");
        }
        catch (UsageException e)
        {
            throw new FormatException(e.Message, e);
        }
    }

    /// <summary>One that says no more than its first value.</summary>
    public static Variant Of<T>(Flag<T> flag, T value)
    {
        var text = flag.Typed.Write(value).Single();
        return new Variant(text, [(new VariedOption(flag), text)], RunSpec.Empty.With(flag, value, null), null);
    }

    /// <summary>Its options in place of those of a spec. The store is not among them.</summary>
    public RunSpec Over(RunSpec lower) => Spec.Without(Flags.Strategy).Over(lower.Without(
        [.. Settings.Select(setting => setting.Option.Flag).Where(flag => !flag.AddsUp)]));

    /// <summary>What it is called, beginning with a name for its first value.</summary>
    public string Label(string first) => Name ?? string.Join(' ', Settings.Skip(1)
        .Select(each => each.Option.Flag == Flags.Code ? $"({each.Text})" : $"{each.Option.Name}={each.Text}")
        .Prepend(first));

    [GeneratedRegex(@"\s+(?=-{0,2}[a-z][\w.-]*=)")]
    private static partial Regex NextOption();
}

/// <summary>What one <c>--vary</c> says.</summary>
internal sealed record Variation(VariedOption Option, IReadOnlyList<Variant> Values)
{
    public const int MaxValues = 16;

    public bool IsOfSizes => Values.All(value => value.Spec.Has(Flags.ValueSize)) && Option.Flag == Flags.ValueSize;

    /// <summary>As reports know it. A value is named alone where that tells it from the others.</summary>
    public SweepAxis Axis
    {
        get
        {
            long[] sizes = IsOfSizes ? [.. Values.Select(value => value.Spec.Get(Flags.ValueSize))] : [];
            string[] firsts = IsOfSizes ? [.. sizes.Select(Units.Size)] : [.. Values.Select(v => v.Settings[0].Text)];
            return new SweepAxis(Option.Name, [.. Values.Select((value, i) =>
                firsts.Count(firsts[i].Equals) == 1 ? value.Name ?? firsts[i] : value.Label(firsts[i]))])
            {
                Sizes = sizes.Distinct().Count() == sizes.Length ? sizes : [],
            };
        }
    }

    /// <summary>Values have commas between them, or semicolons where there is one.</summary>
    public static Variation Read(string text, string directory)
    {
        if (text.Split('=', 2) is not [var name, var list])
        {
            throw Forms.Wrong(text, "is not an option with its values, such as rate=1000,2000");
        }

        var (option, separator) = (VariedOption.Read(name), list.Contains(';') ? ';' : ',');
        Variation read;
        try
        {
            read = new(option, [.. list.Split(separator).Select(value => Variant.Read(option, value, directory))]);
        }
        catch (FormatException e) when (separator == ',' && list.Contains(','))
        {
            throw new FormatException(
                e.Message.Split('\n')[0] + "; separate values that contain commas with semicolons, as in \"code=5,3;5,1\"", e);
        }

        var count = read.Values.Count;
        return count is < 2 or > MaxValues || read.Values.DistinctBy(value => value.Spec).Count() < count
            ? throw Forms.Wrong(text, $"does not have 2 to {MaxValues} different values")
            : read.IsOfSizes ? read with { Values = [.. read.Values.OrderBy(v => v.Spec.Get(Flags.ValueSize))] } : read;
    }

    public override string ToString() =>
        $"{(Option.Property is null ? "" : "p.")}{Option.Name}={string.Join(';', Values.Select(value => value.Text))}";
}
