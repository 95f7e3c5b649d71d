using System.Globalization;
using Testbed.Harness.Stores.External;
using Testbed.Operations;

namespace Testbed.Harness.Stores;

/// <summary>Starts the nodes of a built-in store.</summary>
internal sealed class OwnNodeLauncher(SystemDescription system) : NodeLauncher
{
    public override string? Program => null;

    public override IReadOnlyDictionary<string, SettingSection> NamedSettings { get; } =
        new Dictionary<string, SettingSection>
        {
            ["log-bytes"] = new() { Arguments = ["--log-bytes", "{value}"], Values = ["4096", "65536", "1048576"] },
        };

    public override IEnumerable<string> Arguments(NodeStart node)
    {
        List<string> words =
        [
            "--id", Text(node.Node), "--strategy", system.Name, "--nodes", string.Join(',', node.Addresses),
            "--data-elements", Text(node.Layout.DataElements), "--durability", node.Durability.Word(),
            "--data", node.DataDirectory, "--seed", node.Seed.ToString(CultureInfo.InvariantCulture),
            "--metrics", node.Metrics,
        ];
        foreach (var option in system.Options)
        {
            // Omit defaults, so that each build runs with its own, and a gate notices a changed one.
            if (node.Layout.Settings[option] is { } value && value != option.Default)
            {
                words.AddRange([option.Name, value]);
            }
        }

        if (node.Founders > 0 && node.Founders < node.Addresses.Count)
        {
            words.AddRange(["--founders", Text(node.Founders)]);
        }

        if (node.RoundTrips.Count > 0)
        {
            var millis = node.RoundTrips.Select(time => time.TotalMilliseconds.ToString(CultureInfo.InvariantCulture));
            words.AddRange(["--round-trips", string.Join(',', millis)]);
        }

        if (node.Joins)
        {
            words.Add("--join");
        }

        if (node.EndsWithParent)
        {
            words.Add("--exit-with-parent");
        }

        if (node.Certificates is { } certificates)
        {
            words.AddRange(["--certificates", certificates]);
        }

        return [.. words, .. node.TestArguments];
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
