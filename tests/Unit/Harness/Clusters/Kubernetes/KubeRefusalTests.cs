using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using k8s;
using k8s.Autorest;
using k8s.Exceptions;
using k8s.Models;
using Testbed.Harness.Kubernetes;
using Testbed.Tests.Unit.Architecture;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>What a person reads when the API server refuses.</summary>
public sealed class KubeRefusalTests
{
    [Theory]
    [InlineData(
        HttpStatusCode.Forbidden,
        """{"kind":"Status","message":"pods is forbidden: User \"me\" cannot create resource \"pods\" in API group \"\" in the namespace \"x\""}""",
        "cannot create resource \"pods\"")]
    [InlineData(
        HttpStatusCode.Forbidden,
        """{"kind":"Status","message":"pods \"a\" is forbidden: exceeded quota: q, requested: pods=1, used: pods=3, limited: pods=3"}""",
        "exceeded quota: q")]
    [InlineData(
        HttpStatusCode.Forbidden,
        """{"kind":"Status","message":"pods \"a\" is forbidden: failed quota: q: must specify limits.cpu for: node; limits.memory for: node"}""",
        "failed quota: q")]
    [InlineData(
        HttpStatusCode.Forbidden,
        """{"kind":"Status","message":"pods \"a\" is forbidden: [maximum memory usage per Container is 512Mi, but limit is 1Gi, minimum cpu usage per Container is 100m, but request is 50m]"}""",
        "maximum memory usage per Container is 512Mi")]
    [InlineData(
        HttpStatusCode.Forbidden,
        """{"kind":"Status","message":"pods \"a\" is forbidden: violates PodSecurity \"restricted:latest\": seccompProfile (pod or container \"node\" must set securityContext.seccompProfile.type)"}""",
        "violates PodSecurity")]
    [InlineData(
        HttpStatusCode.Forbidden,
        """{"kind":"Status","message":"pods \"a\" is forbidden: PodSecurityPolicy: unable to admit pod: []"}""",
        "unable to admit pod")]
    [InlineData(
        HttpStatusCode.Forbidden,
        """{"kind":"Status","message":"pods \"a\" is forbidden: unable to validate against any security context constraint: [provider restricted-v2: .spec.securityContext.fsGroup: Invalid value: []int64{65532}: 65532 is not an allowed group]"}""",
        "65532 is not an allowed group")]
    [InlineData(
        HttpStatusCode.Forbidden,
        """{"kind":"Status","message":"services is forbidden: User \"system:anonymous\" cannot create resource \"services\" in API group \"\" in the namespace \"x\""}""",
        "cannot create resource \"services\"")]
    [InlineData(
        HttpStatusCode.NotFound, """{"kind":"Status","message":"namespaces \"x\" not found"}""",
        "namespaces \"x\" not found")]
    [InlineData(HttpStatusCode.Unauthorized, """{"message":"Unauthorized"}""", "Unauthorized")]
    [InlineData(HttpStatusCode.BadGateway, "<html>\nBad Gateway</html>", "<html> Bad Gateway</html>")]
    [InlineData(HttpStatusCode.ServiceUnavailable, "", "status 503")]
    public void A_refusal_is_one_line_with_the_servers_reason_and_what_to_do(
        HttpStatusCode status, string body, string reason)
    {
        using var response = new HttpResponseMessage(status);
        var text = KubeRefusal.Of(new HttpOperationException { Response = new(response, body) }).Message;

        Assert.StartsWith("the API server rejected the request: ", text, StringComparison.Ordinal);
        Assert.Contains(reason, text, StringComparison.Ordinal);
        Wording.Hold(text);
        Assert.DoesNotContain('\n', text);
    }

    [Fact]
    public void A_shell_that_may_not_be_opened_is_a_missing_right_like_others()
    {
        var refused = KubeRefusal.Of(new KubernetesException(new V1Status
        {
            Code = 403, Message = "pods \"a\" is forbidden: User \"me\" cannot create resource \"pods/exec\"",
        }));

        Assert.Equal(HttpStatusCode.Forbidden, refused.Status);
        Wording.Hold(refused.Message);
    }

    [Theory]
    [InlineData(429, "Too many requests, please try again later.")]
    [InlineData(
        409, "Operation cannot be fulfilled on resourcequotas \"q\": the object has been modified; please apply your changes to the latest version and try again")]
    public async Task What_others_overtook_is_asked_for_again(int code, string answer)
    {
        var overtaken = Refusal(code, answer, code == 409 ? "Conflict" : "TooManyRequests");
        var asked = 0;

        Assert.Equal(3, await KubeApi.CallAsync(_ => ++asked < 3 ? throw overtaken : Task.FromResult(asked)));
    }

    [Fact]
    public async Task What_is_there_already_is_asked_for_once()
    {
        var there = Refusal(409, "services \"a\" already exists");
        var asked = 0;

        var refused = await Assert.ThrowsAsync<KubeException>(() => KubeApi.CallAsync<int>(_ =>
        {
            asked++;
            throw there;
        }));
        Assert.Equal(HttpStatusCode.Conflict, refused.Status);
        Assert.Equal(1, asked);
    }

    [Fact]
    public void A_cluster_that_says_nothing_is_told_from_one_that_is_another_and_from_credentials_that_ran_out()
    {
        var refused = new HttpRequestException("Connection refused (127.0.0.1:6443)", new SocketException(111));
        var other = new HttpRequestException(
            "The SSL connection could not be established, see inner exception.",
            new AuthenticationException("The remote certificate is invalid: UntrustedRoot"));
        var expired = new KubernetesClientException("Unable to refresh OIDC token. \n invalid_grant: expired");

        Assert.Contains("check that it is running", Silence(refused), StringComparison.Ordinal);
        Wording.Hold(Silence(new OperationCanceledException()));
        Wording.Hold(Silence(other));
        Wording.Hold(Silence(expired));
        Assert.True(KubeApi.IsRefusal(expired));

        static string Silence(Exception e) => KubeRefusal.OfSilence("https://k", e).Message;
    }

    [Theory]
    [InlineData("external exec failed due to: No such file or directory")]
    [InlineData("CurrentContext: x not found in contexts in kubeconfig")]
    [InlineData("Host url must be set")]
    public void A_kubeconfig_that_is_of_no_use_is_refused_with_the_reason_and_what_to_do(string reason) =>
        Wording.Hold(KubeRefusal.OfConfig(new KubeConfigException(reason)).Message);

    [Theory]
    [InlineData(null, true)]
    [InlineData(HttpStatusCode.TooManyRequests, true)]
    [InlineData(HttpStatusCode.ServiceUnavailable, true)]
    [InlineData(HttpStatusCode.Forbidden, false)]
    [InlineData(HttpStatusCode.NotFound, false)]
    public void What_a_busy_server_refuses_is_asked_again_and_what_it_forbids_is_not(
        HttpStatusCode? status, bool mayPass) =>
        Assert.Equal(mayPass, new KubeException("refused", status).MayPass);

    [Fact]
    public void The_Role_in_the_documentation_allows_what_is_needed_and_no_more()
    {
        var lines = File.ReadAllLines(Path.Combine(ProjectReferenceTests.Root, "docs/guides/kubernetes.md"))
            .Select(line => line.Trim()).Where(line => line.StartsWith("- {apiGroups:", StringComparison.Ordinal));

        Assert.Equal(
            from right in KubeRights.Needed
            let names = right.Resource.Split('.', 2)
            select $"- {{apiGroups: [\"{names.ElementAtOrDefault(1)}\"], resources: [{names[0]}], verbs: [{string.Join(", ", right.Verbs)}]}}",
            lines);
    }

    private static KubernetesException Refusal(int code, string message, string? reason = null) =>
        new(new V1Status { Code = code, Message = message, Reason = reason });
}
