using System.Net;
using System.Security.Authentication;
using System.Text.Json;
using k8s;
using k8s.Autorest;
using k8s.Exceptions;

namespace Testbed.Harness.Kubernetes;

/// <summary>Turns API server errors into one-line messages with a suggested fix.</summary>
internal static class KubeRefusal
{
    private const string Rejected = "the API server rejected the request: ";

    private const string Rights =
        "; 'harness doctor --cluster kubernetes' lists the permissions that you lack";

    private const string LimitRange =
        "; set --node-cpus, --node-memory and --node-disk within the LimitRange of the namespace, or leave them out";

    private const string Admission =
        "; choose a --namespace that allows Pods at the 'restricted' security level to set their own user ID";

    /// <summary>Converts the exception from a failed API call to a <c>KubeException</c>.</summary>
    public static KubeException Of(Exception e)
    {
        HttpStatusCode? status = e switch
        {
            HttpOperationException { Response: { } answer } => answer.StatusCode,
            KubernetesException { Status.Code: { } code } => (HttpStatusCode)code,
            _ => null,
        };
        var reason = e is HttpOperationException http
            ? FieldIn(http.Response?.Content ?? "", "reason") : (e as KubernetesException)?.Status?.Reason;
        var said = e switch
        {
            HttpOperationException { Response: { } refusal } => WordsOf(refusal.StatusCode, refusal.Content ?? ""),
            KubernetesException { Status.Message: { Length: > 0 } message } => Line(message),
            _ => null,
        };
        return new KubeException(
            e switch
            {
                _ when said is not null => Said(status, said),
                OperationCanceledException or TimeoutException => "the request to the API server timed out",
                JsonException => "cannot parse the API server's response: " + Line(e.Message),
                _ => "the request to the API server failed: " + Line(Root(e).Message),
            },
            status)
        {
            // Check the reason, because AlreadyExists has the same HTTP status as Conflict.
            IsConflictOrThrottled = status == HttpStatusCode.TooManyRequests || reason == "Conflict",
            Cause = said is null ? null : Rejected + said,
        };
    }

    /// <summary>Creates the exception for an unusable kubeconfig.</summary>
    public static KubeException OfConfig(Exception e)
    {
        var said = Line(Root(e).Message);
        return new KubeException("the kubeconfig cannot be used: " + said
            + (said.Contains("external exec", StringComparison.Ordinal) ? "; log in again"
                : said.Contains("not found in contexts", StringComparison.Ordinal)
                    ? "; list the contexts with: kubectl config get-contexts" : ""));
    }

    /// <summary>Creates the exception for an API server that did not respond at all.</summary>
    public static KubeException OfSilence(string host, Exception e)
    {
        var said = Line(Root(e).Message);
        return new KubeException(e switch
        {
            KubeConfigException or KubernetesClientException =>
                $"cannot get credentials for {host} from the kubeconfig: {said}; log in again",
            _ when Root(e) is AuthenticationException =>
                $"the server at {host} does not match the kubeconfig: {said}; if the cluster was recreated, "
                + "get its new kubeconfig",
            _ => $"cannot reach the Kubernetes API at {host}: {(e is OperationCanceledException ? "timed out" : said)}; "
                + "check that it is running and that --context is correct",
        });
    }

    /// <summary>Returns the innermost exception, which is the most specific.</summary>
    public static Exception Root(Exception e) => e.InnerException is { } inner ? Root(inner) : e;

    /// <summary>Joins a message into one line and strips any embedded stack trace.</summary>
    public static string Line(string text) => text.Split("\n   at ")[0].ReplaceLineEndings(" ").Trim();

    private static string WordsOf(HttpStatusCode status, string body) =>
        (FieldIn(body, "message") ?? body) is { Length: > 0 } said
            ? Line(said) : FormattableString.Invariant($"status {(int)status}");

    private static string Said(HttpStatusCode? status, string said) => Rejected + said + Advice(status, said);

    private static string Advice(HttpStatusCode? status, string said)
    {
        return status switch
        {
            HttpStatusCode.Unauthorized => "; the credentials in the kubeconfig are invalid: log in again",
            _ when Says("User \"system:anonymous\"") => "; the kubeconfig has no credentials: log in",
            _ when Says("exceeded quota") =>
                "; use fewer or smaller nodes: --nodes, --node-cpus, --node-memory, --node-disk",
            _ when Says("must specify") => "; set --node-cpus and --node-memory",
            _ when Says(" usage per ") || Says(" request ratio per ") => LimitRange,
            _ when Says("PodSecurity") || Says("pod security policy") || Says("security context constraint") =>
                Admission,
            HttpStatusCode.Forbidden when Says("is forbidden: User ") => Rights,
            HttpStatusCode.NotFound when Says("namespaces ") => "; create it, or choose another with --namespace",
            _ => "",
        };

        bool Says(string words) => said.Contains(words, StringComparison.Ordinal);
    }

    private static string? FieldIn(string body, string name)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            return document.RootElement.ValueKind == JsonValueKind.Object
                && document.RootElement.TryGetProperty(name, out var value)
                && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
