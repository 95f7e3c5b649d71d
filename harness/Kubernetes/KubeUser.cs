using k8s.KubeConfigModels;
using YamlDotNet.Serialization;

namespace Testbed.Harness.Kubernetes;

/// <summary>A user in a kubeconfig, including the keys that the client library does not support.</summary>
internal sealed class KubeUser : UserCredentials
{
    public string? TokenFile { get; set; }

    [YamlMember(Alias = "as-uid", ApplyNamingConventions = false)]
    public string? AsUid { get; set; }

    /// <summary>Replaces the library's property, which cannot parse the lists that this key contains.</summary>
    [YamlMember(Alias = "as-user-extra", ApplyNamingConventions = false)]
    public Dictionary<string, object?>? AsUserExtra { get; set; }

    /// <summary>
    /// Returns the headers that every request must carry. Throws <see cref="KubeException"/> if the identity cannot be
    /// sent exactly, because any other identity might have more rights.
    /// </summary>
    public Dictionary<string, string> ImpersonationHeaders()
    {
        // The API server expects one header line per value, but .NET joins the values into a single line.
        if (ImpersonateGroups?.Count() > 1 || AsUserExtra?.Count > 0)
        {
            throw new KubeException("the harness cannot impersonate with as-user-extra or several as-groups; "
                + "choose a --context whose user has neither");
        }

        var all = new Dictionary<string, string>
        {
            ["Impersonate-User"] = Impersonate ?? "",
            ["Impersonate-Uid"] = AsUid ?? "",
            ["Impersonate-Group"] = ImpersonateGroups?.FirstOrDefault() ?? "",
        };
        var headers = all.Where(header => header.Value.Length > 0).ToDictionary();
        if (headers.Count > 0 && string.IsNullOrWhiteSpace(Impersonate))
        {
            throw new KubeException("the kubeconfig asks for impersonation, but names no user; set 'as' in it");
        }

        return headers;
    }

    /// <summary>
    /// Applies kubectl's precedence: a token file overrides a token, and a plugin runs only if there are no other
    /// credentials. The library would prefer the plugin.
    /// </summary>
    public void ChooseCredentials()
    {
        if (!string.IsNullOrEmpty(TokenFile))
        {
            Token = File.ReadAllText(TokenFile).Trim();
        }

        string?[] credentials = [TokenFile, Token, UserName, ClientKey, ClientKeyData];
        if (!credentials.All(string.IsNullOrEmpty))
        {
            ExternalExecution = null;
        }
    }
}
