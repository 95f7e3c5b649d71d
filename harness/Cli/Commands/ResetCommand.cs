using Testbed.Harness.Clusters;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>cluster reset</c>: gives up the data of an ECC cluster that is LOST.</summary>
internal static class ResetCommand
{
    public static CliCommand Create(CliContext context)
    {
        var yes = Values.Flag("--yes", "Confirms that all data of the cluster are given up.");
        var state = ClusterCommands.StateOption();
        var nodes = Values.Text(
            "--nodes", "host:port,...", "Addresses of all nodes, instead of a state file.");
        var certificates = TlsOptions.CreateCertificates();
        return new CliCommand(
            "reset",
            "Gives up all data of an ecc cluster that says it is LOST: it serves again, empty. "
            + "Exit code 4 when it does not say so.",
            "harness cluster reset --yes",
            "harness cluster reset --yes --nodes 10.0.0.1:7000,10.0.0.2:7000,10.0.0.3:7000")
            .With(yes, state, nodes, certificates).Does(async (parse, cancel) =>
            {
                var (addresses, directory) = parse.GetValue(nodes) is { } given
                    ? (ClusterTarget.Addresses(given), TlsOptions.DirectoryPath(parse, certificates, context))
                    : OfState(ClusterCommands.StatePath(parse.GetValue(state), context));
                if (!parse.GetValue(yes))
                {
                    throw new UsageException(
                        "cluster reset gives up all data of the cluster; add --yes if that is meant");
                }

                context.Out.WriteLine(await ClusterReset.RunAsync(addresses, directory, cancel)
                    .ConfigureAwait(false));
                return ExitCodes.Ok;
            });
    }

    private static (IReadOnlyList<string> Addresses, string? Certificates) OfState(string path)
    {
        using var cluster = ClusterCommands.Require(path);
        ClusterReset.Require(cluster.State.System);
        return ([.. cluster.State.Members.Select(m => m.Address)], cluster.State.Certificates);
    }
}
