using System.Net;
using k8s;
using k8s.Models;
using Testbed.Harness.Kubernetes;
using Testbed.Harness.Kubernetes.Pods;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>Pods on an API server whose answers get lost.</summary>
public sealed class NamedPodTests
{
    [Fact]
    public async Task A_Pod_that_was_made_though_the_answer_was_lost_is_deleted_before_the_next_try()
    {
        var server = new LosesFirstAnswer();
        using var api = new KubeApi(
            new k8s.Kubernetes(new KubernetesClientConfiguration { Host = "http://127.0.0.1:1" }, server),
            "default", "test");
        var pod = new NamedPod(api, "n0", "node", "unused.log");
        var cancel = TestContext.Current.CancellationToken;

        await Assert.ThrowsAsync<KubeException>(() => pod.MakeAsync(new V1Pod(), TimeSpan.Zero, cancel));
        await pod.MakeAsync(new V1Pod(), TimeSpan.Zero, cancel);

        Assert.Equal(("h1", 2), (pod.Machine, server.Made));
        await pod.RemoveAsync();
    }

    private sealed class LosesFirstAnswer : DelegatingHandler
    {
        private const string Running = """
            {"metadata":{"name":"n0","uid":"1"},"spec":{"nodeName":"h1","containers":[{"name":"node"}]},
             "status":{"containerStatuses":[{"name":"node","state":{"running":{}}}]}}
            """;

        private bool _exists;

        public int Made { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var status = HttpStatusCode.NotFound;
            if (request.Method == HttpMethod.Delete)
            {
                (status, _exists) = (HttpStatusCode.OK, false);
            }
            else if (request.Method == HttpMethod.Post)
            {
                (status, _exists) = (_exists ? HttpStatusCode.Conflict : HttpStatusCode.Created, true);
                if (status == HttpStatusCode.Created && ++Made == 1)
                {
                    throw new HttpRequestException("connection reset");
                }
            }

            return Task.FromResult(new HttpResponseMessage(status)
            {
                Content = new StringContent(Running), RequestMessage = request,
            });
        }
    }
}
