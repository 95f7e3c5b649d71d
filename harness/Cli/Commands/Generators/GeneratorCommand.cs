using System.Net;
using Testbed.Client;
using Testbed.Harness.Clusters;
using Testbed.Harness.Load.Generators;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;

namespace Testbed.Harness.Cli.Commands.Generators;

/// <summary><c>generator</c>: generates part of a run's load. Started by <c>run --generators</c>.</summary>
internal static class GeneratorCommand
{
    /// <summary>Creates the command, which is hidden from the help.</summary>
    public static CliCommand Create(CliContext context)
    {
        var listen = Values.Text("--listen", "IP:PORT", "Address to listen on for the harness.");
        return new CliCommand(
            "generator", "Generates part of a run's load; started by 'harness run --generators'.",
            "harness generator --listen 127.0.0.1:7200")
        {
            Hidden = true,
        }.With(listen).With([Flags.Certificates]).Does(context, async (spec, parse, cancel) =>
        {
            await GeneratorHost.ServeAsync(
                AddressOf(parse.GetValue(listen)), spec.Get(Flags.Certificates),
                new GeneratorClock(TimeProvider.System), job => Connect(job, context),
                address => context.Out.WriteLine($"generator listens on {address}"), cancel);
            return ExitCodes.Ok;
        });
    }

    private static IPEndPoint AddressOf(string? text) => IPEndPoint.TryParse(text ?? "", out var address)
        ? address : throw new UsageException($"--listen: invalid address '{text}'; expected IP:PORT");

    private static IKvClient Connect(GeneratorJob job, CliContext context)
    {
        job.RequireKey(context.Variables.GetValueOrDefault(IGeneratorPlaces.KeyVariable));
        var system = job.Description is { } text ? ExternalSystems.Restore(job.SystemName, text)
            : (SystemDescription)Flags.Strategy.Read(job.SystemName, context.DirectoryPath);
        system = system.WithProgram(job.ProgramWithClient);
        UsageException.ThrowIf(system.ProgramWithClient != job.ProgramWithClient,
            $"the generator cannot reach the client that was built with {job.ProgramWithClient}; run without --generators");
        return system.WithClient(job.ClientSettings).Client.Connect(
            job.Client,
            KnownSystems.Options.Aggregate(
                SystemSettings.None,
                (settings, option) => settings.With(option, job.Settings.GetValueOrDefault(option.Key))),
            job.Further);
    }
}
