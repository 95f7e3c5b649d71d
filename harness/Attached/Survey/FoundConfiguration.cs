using Testbed.Clients;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Attached.Survey;

/// <summary>Combines what the nodes of an attached store report, for the manifest.</summary>
internal static class FoundConfiguration
{
    /// <param name="security">The client's TLS settings, or null if the harness does not know them.</param>
    public static AttachedStore Of(IReadOnlyList<NodeSurvey> surveys, ClientSecurity? security) => new(
        surveys.Min(survey => survey.Level)?.Word(), surveys.Max(survey => survey.Members),
        EncryptionOf(surveys, security), (surveys.Max(survey => survey.Voters) - 1) / 2);

    private static string? EncryptionOf(IReadOnlyList<NodeSurvey> surveys, ClientSecurity? security)
    {
        // If TLS is optional, only the surveys know whether the servers offered it.
        if (security is null || (security.PrefersTls && surveys.Count == 0))
        {
            return null;
        }

        var isEncrypted = security.UsesTls || (security.PrefersTls && surveys.All(survey => survey.IsEncrypted));
        return isEncrypted ? "TLS, " + security.Verification : "not encrypted";
    }
}
