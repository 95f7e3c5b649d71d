using Testbed.Clients;
using Testbed.Harness;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Tests.EndToEnd.Compose;

namespace Testbed.Tests.EndToEnd.Clients.Logins;

/// <summary>The result of one attempt to log in.</summary>
/// <param name="Session">The server's description of the session, or null if there was none.</param>
/// <param name="Words">The reason for a refusal, or what Testbed's summary would say about the encryption.</param>
internal sealed record Login(string? Session, string Words)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Runs a store's own tool, which prints the description of its session.</summary>
    public static async Task<Login> OfToolAsync(string program, params string[] arguments)
    {
        var (exitCode, output, error) = await Tool.RunAsync(program, arguments);
        return new(exitCode == 0 ? output.Trim() : null, error.Trim());
    }

    /// <summary>Resolves a connection string as a run does, and asks the first of its hosts that is up.</summary>
    public static async Task<Login> OfTestbedAsync(string store, ClientKind kind, string text, string query)
    {
        try
        {
            var spec = ConnectionResolver.Resolve(new RunSpec(StoreSpec.Named(store)).WithOption("--nodes", text), "/");
            var last = new Login(null, "");
            foreach (var address in spec.Get(Flags.Nodes)!.Addresses)
            {
                var options =
                    new ExternalClientOptions { Nodes = [address], Seed = 1, Settings = spec.Get(Flags.ClientSetting) };
                using var queries = kind.OpenQueries!(options);
                try
                {
                    var session = await queries.QueryAsync(query, Cancel);
                    var survey = await queries.SurveyAsync(Cancel);
                    var found = FoundConfiguration.Of([survey!], new ClientSecurity(options, canNegotiate: true));
                    return new(session.Trim(), found.Encryption!);
                }
                catch (Exception e) when (e is not OperationCanceledException)
                {
                    var fault = (e as StoreFaultException)?.Fault ?? queries.FaultOf(e);
                    last = new(null, fault.Mistake ?? "down: " + e.GetBaseException().Message);
                    if (fault.Mistake is not null)
                    {
                        break;
                    }
                }
            }

            return last;
        }
        catch (Exception e) when (e is UsageException or ExternalClientException)
        {
            return new(null, e.Message);
        }
    }
}
