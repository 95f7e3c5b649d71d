using System.CommandLine;
using Testbed.Harness.Options;

namespace Testbed.Harness.Cli;

/// <summary>
/// Creates options that are read only from the command line. Values are parsed with the shared <see cref="Forms"/>.
/// </summary>
internal static class Values
{
    public static Option<bool> Flag(string name, string description) =>
        new(name) { Description = description };

    public static Option<string?> Text(string name, string placeholder, string description) =>
        new(name) { Description = description, HelpName = placeholder };

    public static Option<string> Word(string name, string fallback, string description, params string[] words)
    {
        var option = Make(name, description, Forms.Word(words), word => word);
        option.DefaultValueFactory = _ => fallback;
        option.CompletionSources.Add(words);
        return option;
    }

    public static Option<int?> Number(string name, string description, int min, int max) =>
        Make(name, description, Forms.Number(min, max), number => (int?)number);

    public static Option<long?> Count(string name, string description, long min, long max) =>
        Make(name, description, Forms.Count(min, max), count => (long?)count);

    public static Option<ulong?> Seed(string description) =>
        Make("--seed", description, Forms.Seed, seed => (ulong?)seed);

    private static Option<TOut> Make<T, TOut>(
        string name, string description, ValueForm<T> form, Func<T, TOut> convert) => new(name)
        {
            Description = description,
            HelpName = form.Placeholder,
            Arity = ArgumentArity.ExactlyOne,
            CustomParser = result =>
            {
                try
                {
                    return convert(form.Read(result.Tokens is [var token] ? token.Value : "", ""));
                }
                catch (FormatException e)
                {
                    result.AddError($"{name}: {e.Message}");
                    return default;
                }
            },
        };
}
