using k8s;
using k8s.Models;
using Testbed.Harness.Kubernetes.Pods;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>What the status of a Pod says, as API servers write it.</summary>
public sealed class PodReadingTests
{
    [Theory]
    [InlineData(
        """{"phase":"Pending","conditions":[{"type":"PodScheduled","status":"False","reason":"Unschedulable","message":"0/3 nodes are available: 3 Insufficient cpu."}]}""", true)]
    [InlineData(
        """{"phase":"Pending","conditions":[{"type":"PodScheduled","status":"False","message":"0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims."}]}""",
        true)]
    [InlineData(
        """{"phase":"Pending","containerStatuses":[{"name":"node","image":"registry.example/x:1","state":{"waiting":{"reason":"ImagePullBackOff","message":"Back-off pulling image \"registry.example/x:1\""}}}]}""", false)]
    [InlineData(
        """{"phase":"Pending","conditions":[{"type":"PodScheduled","status":"False","reason":"Unschedulable","message":"0/1 nodes are available: 1 Too many pods."}]}""", true)]
    [InlineData(
        """{"phase":"Pending","containerStatuses":[{"name":"node","image":"Nothing:1","state":{"waiting":{"reason":"InvalidImageName","message":"Failed to apply default image tag \"Nothing:1\": couldn't parse image name \"Nothing:1\": invalid reference format: repository name (library/Nothing) must be lowercase"}}}]}""", false)]
    [InlineData(
        """{"phase":"Pending","containerStatuses":[{"name":"node","image":"registry.example/x:1","state":{"waiting":{"reason":"RegistryUnavailable","message":"image pull failed for registry.example/x:1 because the registry is unavailable"}}}]}""", false)]
    [InlineData(
        """{"phase":"Failed","reason":"Evicted","message":"The node was low on resource: memory. "}""", false)]
    [InlineData(
        """{"phase":"Pending","containerStatuses":[{"name":"node","image":"x","state":{"waiting":{"reason":"CreateContainerConfigError","message":"container has runAsNonRoot and image will run as root"}}}]}""", false)]
    [InlineData(
        """{"phase":"Failed","containerStatuses":[{"name":"beside","state":{"terminated":{"exitCode":128,"reason":"ContainerCannotRun","message":"OCI runtime create failed"}}}]}""", false)]
    public void What_keeps_a_Pod_from_running_is_said_with_the_clusters_own_reason(string status, bool mayPass)
    {
        var trouble = PodReading.TroubleOf(PodWith(status));

        Wording.Hold(trouble!.Text);
        Assert.Equal(mayPass, trouble.MayPass);
    }

    [Theory]
    [InlineData("OutOfcpu", "Pod Node didn't have enough resource: cpu, requested: 2000, used: 3010, capacity: 4000", true)]
    [InlineData("OutOfmemory", "Pod was rejected: Node didn't have enough resource: memory", true)]
    [InlineData("Evicted", "The node was low on resource: memory.", false)]
    public void A_machine_that_still_counts_a_former_Pod_may_take_the_next_one(string reason, string said, bool isOfRoom)
    {
        var trouble = PodReading.TroubleOf(PodWith(
            $$"""{"phase":"Failed","reason":"{{reason}}","message":"{{said}}"}"""))!;

        Wording.Hold(trouble.Text);
        Assert.Equal(isOfRoom, trouble.IsOutOfCapacity);
        Assert.Equal(isOfRoom, trouble.Text.Contains("; use fewer or smaller nodes", StringComparison.Ordinal));
    }

    [Fact]
    public void A_Pod_that_is_being_made_has_no_trouble_and_does_not_run_yet()
    {
        var pod = PodWith("""
            {"phase":"Pending","containerStatuses":[
              {"name":"node","state":{"waiting":{"reason":"ContainerCreating"}}},{"name":"beside","state":{"running":{}}}]}
            """);

        Assert.Null(PodReading.TroubleOf(pod));
        Assert.False(PodReading.IsRunning(pod));
    }

    [Theory]
    [InlineData(137, "Error")]
    [InlineData(137, "OOMKilled")]
    [InlineData(0, "Completed")]
    public void The_end_of_the_node_is_told_and_not_that_of_what_is_beside_it(int code, string reason)
    {
        var pod = PodWith($$$$"""
            {"phase":"Running","containerStatuses":[{"name":"beside","state":{"terminated":{"exitCode":3}}},
              {"name":"node","state":{"terminated":{"exitCode":{{{{code}}}},"reason":"{{{{reason}}}}"}}}]}
            """);

        Wording.Hold(PodReading.EndOf(pod, PodSpecs.Node)?.ToString());
        Assert.Equal($"n1 4711 Running h2 beside=exit:3 node=exit:{code}", PodReading.Line(pod, isGone: false));
    }

    [Theory]
    [InlineData(
        """{"phase":"Running","containerStatuses":[{"name":"beside","state":{"running":{}}},{"name":"node","state":{"terminated":{"exitCode":3}}}]}""", false)]
    [InlineData(
        """{"phase":"Running","containerStatuses":[{"name":"beside","state":{"terminated":{"exitCode":70}}},{"name":"node","state":{"running":{}}}]}""", false)]
    [InlineData(
        """{"phase":"Failed","containerStatuses":[{"name":"beside","state":{"terminated":{"exitCode":137}}},{"name":"node","state":{"terminated":{"exitCode":137}}}]}""", true)]
    [InlineData(
        """{"phase":"Running","conditions":[{"type":"ContainersReady","status":"True"},{"type":"Ready","status":"False"}],"containerStatuses":[{"name":"beside","state":{"running":{}}},{"name":"node","state":{"running":{}}}]}""", true)]
    [InlineData(
        """{"phase":"Running","containerStatuses":[{"name":"beside","state":{"running":{}}},{"name":"node","state":{"terminated":{"exitCode":137,"reason":"OOMKilled"}}}]}""", false)]
    [InlineData(
        """{"phase":"Failed","conditions":[{"type":"DisruptionTarget","status":"True","reason":"DeletionByPodGC","message":"PodGC: node no longer exists"}],"containerStatuses":[{"name":"beside","state":{"running":{}}},{"name":"node","state":{"running":{}}}]}""", true)]
    [InlineData(
        """{"phase":"Failed","reason":"Terminated","message":"Pod was terminated in response to imminent node shutdown."}""", true)]
    [InlineData(
        """{"phase":"Failed","reason":"Evicted","message":"The node was low on resource: memory."}""", false)]
    [InlineData(
        """{"phase":"Running","conditions":[{"type":"ContainersReady","status":"True"},{"type":"Ready","status":"True"}],"containerStatuses":[{"name":"beside","state":{"running":{}}},{"name":"node","state":{"running":{}}}]}""", false)]
    public void A_machine_that_goes_is_told_from_a_node_that_crashes(string status, bool isOfMachine)
    {
        var fate = PodReading.FateOf(PodWith(status), isGone: false);

        Assert.Equal(isOfMachine, fate?.IsOfMachine ?? false);
        Wording.Hold(fate?.Text);
    }

    [Theory]
    [InlineData("""{"phase":"Running"}""")]
    [InlineData(
        """{"phase":"Running","conditions":[{"type":"DisruptionTarget","status":"True","reason":"EvictionByEvictionAPI","message":"Eviction API: evicting"}]}""")]
    [InlineData(
        """{"phase":"Running","conditions":[{"type":"DisruptionTarget","status":"True","reason":"PreemptionByScheduler","message":"default-scheduler: preempting to accommodate a higher priority pod"}],"containerStatuses":[{"name":"beside","state":{"running":{}}},{"name":"node","state":{"terminated":{"exitCode":143}}}]}""")]
    public void Of_a_Pod_that_is_deleted_it_is_said_who_did_it_and_why(string status)
    {
        var pod = new NamedPod(null!, "testbed-x-n1", PodSpecs.Node, "n1.log");

        pod.See(PodWith(status), isGone: true);
        var fate = pod.Fate!;

        Assert.False(fate.IsOfMachine);
        Wording.Hold(fate.Text);
        Wording.Hold(pod.EndText());
    }

    [Fact]
    public void Of_a_Pod_that_was_evicted_the_clusters_reason_is_said_and_not_the_exit_code_alone()
    {
        var pod = new NamedPod(null!, "testbed-x-n1", PodSpecs.Node, "n1.log");

        pod.See(
            PodWith("""
                {"phase":"Failed","reason":"Evicted","message":"The node was low on resource: memory. ",
                 "containerStatuses":[{"name":"node","state":{"terminated":{"exitCode":137}}}]}
                """),
            isGone: false);

        Wording.Hold(pod.EndText());
    }

    [Fact]
    public async Task Of_a_node_that_ended_by_itself_the_reason_is_said_that_it_gave()
    {
        using var directory = new Unit.Results.ScratchDirectory();
        var log = directory.In("n1.log");
        File.WriteAllText(log, "testbed-node: not your directory\n2026 fail: Kestrel[13] disposed\n");
        var pod = new NamedPod(null!, "testbed-x-n1", PodSpecs.Node, log);

        pod.See(
            PodWith("""
                {"phase":"Running","containerStatuses":[{"name":"node","state":{"terminated":{"exitCode":74}}}]}
                """),
            isGone: false);

        Assert.Equal("testbed-node: not your directory", await pod.LastLogLineAsync());
    }

    [Fact]
    public void A_container_that_never_began_may_be_spared_in_another_Pod_and_the_log_says_why()
    {
        var pod = PodWith("""
            {"phase":"Running","containerStatuses":[{"name":"beside","state":{"terminated":{"exitCode":128,
              "reason":"ContainerCannotRun","message":"cannot join PID of a non running container"}}}]}
            """);

        Assert.True(PodReading.TroubleOf(pod)!.IsRuntimeFailure);
        Assert.Equal(
            "n1 4711 Running h2 beside=exit:128 (cannot join PID of a non running container)",
            PodReading.Line(pod, isGone: false));
    }

    [Fact]
    public void The_states_of_all_living_processes_are_read_whatever_they_are_called() => Assert.Equal(
        "TS", PodShell.StatesIn("7 (sh) T 0 7\n9 (a) R (b) S 7 7\n12 (old) Z 7 7\n"));

    private static V1Pod PodWith(string status) => KubernetesJson.Deserialize<V1Pod>($$$"""
        {"metadata":{"name":"testbed-x-n1","uid":"4711-22","labels":{"io.testbed.node":"n1"}},
         "spec":{"nodeName":"h2","containers":[{"name":"node"},{"name":"beside"}]},"status":{{{status}}}}
        """);
}
