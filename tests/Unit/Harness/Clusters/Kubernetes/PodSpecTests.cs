using k8s;
using k8s.Models;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Kubernetes;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>What the API is asked to make, by the options of a cluster.</summary>
public sealed class PodSpecTests
{
    private const string Id = "0a1b2c3d4e";
    private static readonly string[] Direct = ["10.96.0.1:7000", "10.96.0.2:7000", "10.96.0.3:7000"];

    [Fact]
    public void A_node_runs_from_the_harness_image_without_rights_apart_from_the_others_and_stays_down_when_it_ends()
    {
        var pod = PodOf(Options());

        Assert.Equal(("testbed-0a1b2c3d4e-n1", "Never"), (pod.Metadata.Name, pod.Spec.RestartPolicy));
        Assert.Equal((Id, "n1"),
            (pod.Metadata.Labels["io.testbed.cluster"], pod.Metadata.Labels["io.testbed.node"]));
        Assert.True(pod.Spec.SecurityContext.RunAsNonRoot);
        Assert.All(pod.Spec.Containers, container =>
        {
            Assert.Equal("testbed-harness", container.Image);
            Assert.Equal("ALL", Assert.Single(container.SecurityContext.Capabilities.Drop));
            Assert.Null(container.Resources);
        });
        var node = NodeOf(pod);
        Assert.Equal(node, pod.Spec.Containers.Last());
        Assert.Contains("/app/node/testbed-node", node.Command[2], StringComparison.Ordinal);
        Assert.Equal(string.Join(',', Direct), node.Args[node.Args.IndexOf("--nodes") + 1]);
        Assert.DoesNotContain("--join", node.Args);
        Assert.NotNull(Assert.Single(pod.Spec.Volumes).EmptyDir);
        Assert.Contains(
            pod.Spec.Affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution,
            term => term.PodAffinityTerm.TopologyKey == "kubernetes.io/hostname"
                && term.PodAffinityTerm.LabelSelector.MatchLabels["io.testbed.cluster"] == Id);
    }

    [Fact]
    public void A_node_that_must_keep_what_it_acknowledged_has_a_volume_that_outlives_its_Pod()
    {
        var volume = Assert.Single(PodOf(Options() with { Durability = Durability.Fsync }).Spec.Volumes);
        var claim = PodSpecs.Claim(Id, "n1", KubeLabels.Of(Id, "run"), 1 << 30);

        Assert.Null(volume.EmptyDir);
        Assert.Equal(claim.Metadata.Name, volume.PersistentVolumeClaim.ClaimName);
        Assert.Contains("\"storage\":\"1073741824\"", KubernetesJson.Serialize(claim), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_whose_data_went_with_its_Pod_joins_instead_of_founding_a_cluster() =>
        Assert.Contains("--join", NodeOf(PodOf(Options(), joins: true)).Args);

    [Fact]
    public void Limits_hold_for_the_node_and_what_is_beside_it_is_limited_too_as_quotas_ask_for()
    {
        var pod = PodOf(Options() with { NodeCpus = 0.25, NodeMemoryBytes = 256 << 20 });

        Assert.Contains(
            "{\"cpu\":\"250m\",\"memory\":\"268435456\"}", KubernetesJson.Serialize(pod), StringComparison.Ordinal);
        Assert.All(pod.Spec.Containers, container => Assert.Equal(
            ["cpu", "memory"], container.Resources.Limits.Keys.Order()));
    }

    [Fact]
    public void With_link_faults_a_node_dials_the_others_through_the_proxy_beside_it()
    {
        var pod = PodOf(Options(), linkProxy: true);
        var (sidecar, node) = (pod.Spec.Containers[0], NodeOf(pod));

        Assert.Equal(
            "127.0.0.1:7100,10.96.0.2:7000,127.0.0.1:7102", node.Args[node.Args.IndexOf("--nodes") + 1]);
        Assert.Equal(
            [
                "client>n1=0.0.0.0:7090=127.0.0.1:7000", "n1>n0=127.0.0.1:7100=10.96.0.1:7000",
                "n1>n2=127.0.0.1:7102=10.96.0.3:7000",
            ],
            sidecar.Command.Where(word => word.Contains('>', StringComparison.Ordinal)));
        Assert.Equal([7000, 7090, 7091], NodePods.PortsOf(Options(), new Launch { LinkProxy = true }));
    }

    [Fact]
    public void The_certificate_is_a_file_for_node_and_proxy_and_on_no_command_line()
    {
        var pod = PodOf(Options() with { Certificates = "/tmp/secret" }, linkProxy: true);
        var secret = PodSpecs.Secret(Id, KubeLabels.Of(Id, "run"), new Dictionary<string, byte[]>());

        var volume = Assert.Single(pod.Spec.Volumes, v => v.Secret is not null);
        Assert.Equal(secret.Metadata.Name, volume.Secret.SecretName);
        Assert.All(pod.Spec.Containers, container =>
        {
            Assert.Contains(container.VolumeMounts, m => m.Name == volume.Name && m.MountPath == "/certificates");
            Assert.Contains("/certificates", (IEnumerable<string>)[.. container.Command, .. container.Args ?? []]);
        });
    }

    [Fact]
    public void An_external_store_admits_only_its_own_Pods_and_the_harness()
    {
        var service = PodSpecs.Service("c1", "n0", KubeLabels.Of("c1", "run"), [7000]).Metadata;

        var policy = PodSpecs.Fence("c1", service, [System.Net.IPAddress.Parse("10.1.2.3")]);

        var admitted = Assert.Single(policy.Spec.Ingress).FromProperty;
        var selected = Assert.Single(policy.Spec.PodSelector.MatchLabels);
        Assert.Equal(KubeLabels.Selector("c1"), $"{selected.Key}={selected.Value}");
        Assert.Equal([policy.Spec.PodSelector, null], admitted.Select(peer => peer.PodSelector));
        Assert.Equal([null, "10.1.2.3/32"], admitted.Select(peer => peer.IpBlock?.Cidr));
        Assert.Equal(service.Name, Assert.Single(policy.Metadata.OwnerReferences).Name);
    }

    [Fact]
    public void Nobody_needs_rights_for_volumes_certificates_and_ways_that_his_cluster_does_not_use()
    {
        var (little, all) = (Options() with { NodeAccess = "direct" }, Options() with
        {
            NodeAccess = "published", Durability = Durability.Fsync, Certificates = "/tmp/secret",
        });

        Assert.Equal(
            [
                "create persistentvolumeclaims", "create pods/portforward", "create secrets",
                "delete persistentvolumeclaims", "delete secrets", "get pods/portforward",
            ],
            KubeRights.NeededBy(all).Except(KubeRights.NeededBy(little))
                .Select(right => $"{right.Verb} {right.Resource}").Order(StringComparer.Ordinal));
        Assert.Contains(("secrets", "list"), KubeRights.NeededBy(little));
    }

    [Fact]
    public void An_image_that_somebody_names_starts_its_own_program()
    {
        var pod = PodOf(Options() with { NodeImage = "registry.example/testbed-node:1" });

        Assert.Null(NodeOf(pod).Command);
        Assert.Equal(
            ["testbed-harness", "registry.example/testbed-node:1"],
            pod.Spec.Containers.Select(container => container.Image));
    }

    [Fact]
    public void A_program_gets_its_arguments_and_variables_as_they_were_written_and_none_is_filled_in()
    {
        var container = PodSpecs.Pod(new PodPlan
        {
            Cluster = Id, Name = "n1", Labels = KubeLabels.Of(Id, "run"), Image = "store:1",
            Arguments = ["--greeting", "$(HOME) costs $$5"],
            Environment = new Dictionary<string, string> { ["PASSWORD"] = "a$$b" },
        }).Spec.Containers[0];

        Assert.Equal("$$(HOME) costs $$$$5", container.Args[1]);
        Assert.Equal("a$$$$b", Assert.Single(container.Env).Value);
    }

    [Fact]
    public void A_generator_is_the_harness_image_as_it_starts_by_itself_with_nothing_beside_it()
    {
        var plan = GeneratorPods.PlanOf(Options() with { Certificates = "/tmp/secret" }, Id, 2, "key");
        var pod = PodSpecs.Pod(plan);

        var container = Assert.Single(pod.Spec.Containers);
        Assert.Equal(("testbed-harness", "generator"), (container.Image, container.Name));
        Assert.Null(container.Command);
        Assert.Equal("generator --listen 0.0.0.0:7200 --certificates /certificates", string.Join(' ', container.Args));
        var variable = Assert.Single(container.Env);
        Assert.Equal(("TESTBED_GENERATOR_KEY", "key"), (variable.Name, variable.Value));
        Assert.Equal(("testbed-0a1b2c3d4e-g2", "g2"), (pod.Metadata.Name, pod.Metadata.Labels["io.testbed.node"]));
    }

    [Fact]
    public void Nodes_and_generators_run_on_the_selected_machines_and_opt_out_of_consolidation()
    {
        var options = Options() with { Kube = new KubePlace { NodeSelector = "kubernetes.io/arch=arm64, pool=" } };
        V1Pod[] pods = [PodOf(options), PodSpecs.Pod(GeneratorPods.PlanOf(options, Id, 0, "key"))];

        Assert.All(pods, pod =>
        {
            Assert.Equal(("arm64", ""), (pod.Spec.NodeSelector["kubernetes.io/arch"], pod.Spec.NodeSelector["pool"]));
            Assert.Equal("true", pod.Metadata.Annotations["karpenter.sh/do-not-disrupt"]);
        });
    }

    [Fact]
    public void A_Service_selects_the_one_Pod_of_its_node_and_reaches_it_before_it_is_ready()
    {
        var service = PodSpecs.Service(Id, "n1", KubeLabels.Of(Id, "run"), [7000]);

        var labels = PodOf(Options()).Metadata.Labels;
        Assert.All(service.Spec.Selector, wanted => Assert.Equal(wanted.Value, labels[wanted.Key]));
        Assert.True(service.Spec.PublishNotReadyAddresses);
        Assert.Contains("\"targetPort\":7000", KubernetesJson.Serialize(service), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("20261220-184512-raft-b-kill1-x3", "20261220-184512-raft-b-kill1-x3")]
    [InlineData("my run / 1 ", "my-run---1")]
    [InlineData("", "")]
    public void Any_text_becomes_a_value_that_labels_may_have(string text, string value) =>
        Assert.Equal(value, KubeLabels.Value(text));

    [Fact]
    public void A_long_text_is_cut_to_what_labels_hold() =>
        Assert.Equal(62, KubeLabels.Value(new string('a', 62) + "-" + new string('b', 9)).Length);

    private static V1Pod PodOf(ClusterOptions options, bool joins = false, bool linkProxy = false)
    {
        var links = linkProxy ? PodLinks.PlanOf(1, ContainerLayout.ClientPort, Direct) : null;
        var site = ContainerLayout.SiteOf(options, Direct[1], links?.NodeView(1) ?? Direct);
        return PodSpecs.Pod(
            NodePods.Of(options, Id, NodeLaunch.Of(options, 1, site, new Launch(), joins), links));
    }

    private static V1Container NodeOf(V1Pod pod) =>
        Assert.Single(pod.Spec.Containers, container => container.Name == PodSpecs.Node);

    private static ClusterOptions Options() => new()
    {
        Strategy = Testbed.Harness.Stores.KnownSystems.Default.Name, Nodes = 3, DataElements = 1, Seed = 1,
        LogDirectory = "logs", DataDirectory = "data",
    };
}
