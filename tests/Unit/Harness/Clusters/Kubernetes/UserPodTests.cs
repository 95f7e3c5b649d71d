using System.Net;
using CsCheck;
using k8s;
using k8s.Models;
using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Kubernetes.Attached;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>How <c>--service</c> finds, follows and protects a user's Pods.</summary>
public sealed class UserPodTests
{
    private const string Claim = "persistentVolumeClaim: {claimName: c}";

    [Fact]
    public void Each_node_follows_a_replacement_of_its_own_and_never_a_Pod_that_was_there_before() =>
        Gen.Select(Gen.Bool, Gen.Int[0, 2].Array[1, 12]).Sample((keepsNames, victims) =>
        {
            var kind = keepsNames ? "StatefulSet" : "ReplicaSet";
            var directory = new PodDirectory();
            string[] first = ["db-0", "db-1", "db-2"];
            var current = Array.ConvertAll(first, name => Pod(name, owner: kind));
            Array.ForEach([.. current, Pod("bystander", owner: kind)], pod => directory.See(pod, isGone: false));
            Array.ForEach(current, directory.Follow);
            foreach (var (step, victim) in victims.Index())
            {
                directory.See(current[victim], isGone: true);
                directory.See(Pod($"foreign-{step}", owner: keepsNames ? kind : "Job"), isGone: false);
                Assert.Null(directory.Current(first[victim]));
                current[victim] = Pod(keepsNames ? first[victim] : $"db-x{step}", owner: kind);
                directory.See(current[victim], isGone: false);

                Assert.Equal(current, first.Select(directory.Current));
            }
        });

    [Theory]
    [InlineData("delete", Claim, "/data/pg", null)]
    [InlineData("delete", Claim, null, null)]
    [InlineData("delete", "hostPath: {path: /x}", "/data", "it would leave its data in a hostPath")]
    [InlineData("delete", "hostPath: {path: /x}", null, "it would leave its data in a hostPath")]
    [InlineData("kill", "hostPath: {path: /x}", "/data", null)]
    [InlineData("delete", Claim, "/database", "its data in /database")]
    [InlineData("delete", Claim, "/tmp/pg", "its data in /tmp/pg")]
    [InlineData("delete", "emptyDir: {}", "/data/pg", "its data in /data/pg")]
    [InlineData("delete", "emptyDir: {}", null, "its files in /data")]
    [InlineData("delete", "ephemeral: {}", "/data", "its data in /data")]
    [InlineData("delete", "secret: {secretName: s}", null, "it has no volume")]
    [InlineData("kill", "emptyDir: {}", "/data", null)]
    [InlineData("kill", Claim, "/var/lib/pg", "its data in /var/lib/pg")]
    [InlineData("pause", "emptyDir: {}", "/var/lib/pg", null)]
    public void A_fault_is_refused_exactly_if_it_could_erase_the_data(
        string fault, string volume, string? data, string? why)
    {
        var pod = Pod("db-0", volume: volume);
        var node = new FoundNode("db-0/db", "db-0", 5432, null) { DataDirectory = data };
        var inside = new PodInside(["tini -- postgres"], [], HasTimeout: true);

        var refusal = PodHarm.WhyNot(FaultKinds.Find(fault)!, pod, node, inside, PodFiles.Parse("", ""));

        Assert.Equal(why, why is null ? refusal : refusal?[..why.Length]);
    }

    [Theory]
    [InlineData("/data", false)]
    [InlineData("/data/", false)]
    [InlineData("/data/etcd", true)]
    [InlineData(null, true)]
    public void Without_its_real_mounts_a_Pod_is_deleted_only_if_its_volume_is_its_data_directory(
        string? data, bool isRefused)
    {
        var node = new FoundNode("db-0/db", "db-0", 2379, null) { DataDirectory = data };

        var refusal = PodHarm.WhyNot(FaultKinds.Delete, Pod("db-0"), node, inside: null, files: null);

        Assert.Equal(isRefused, refusal is not null);
    }

    [Fact]
    public void A_deletion_is_refused_if_the_StatefulSet_cannot_be_read() =>
        Assert.NotNull(PodHarm.WhyUpgraded(Pod("db-1"), set: null));

    [Theory]
    [InlineData("delete", null, "postgres", "", "it has no controller")]
    [InlineData("delete", "ReplicaSet", "postgres", "", "its ReplicaSet would start a second server")]
    [InlineData("delete", "Cluster", "postgres", "", null)]
    [InlineData("pause", null, "/usr/bin/dumb-init -c", "", null)]
    [InlineData("pause", "StatefulSet", "postgres", "", "postgres is process 1")]
    [InlineData("kill", "StatefulSet", "/usr/bin/python3 patroni", "", "python3 is process 1")]
    [InlineData("kill", "StatefulSet", "postgres", "shareProcessNamespace: true,", null)]
    [InlineData("kill", "StatefulSet", "tini", "restartPolicy: Never,", "its restart policy")]
    [InlineData("pause", "StatefulSet", "tini", "hostPID: true,", "it shares the processes")]
    [InlineData("pause", "StatefulSet", null, "", "its container lacks")]
    [InlineData("partition", "StatefulSet", null, "", null)]
    [InlineData("partition", "StatefulSet", "postgres", "hostNetwork: true,", "its machine would be cut off")]
    public void A_fault_is_refused_if_the_Pod_allows_no_real_one(
        string fault, string? owner, string? first, string spec, string? why)
    {
        var node = new FoundNode("db-0/db", "db-0", 5432, null);
        var inside = first is null ? null : new PodInside([first], [], HasTimeout: true);
        var pod = Pod("db-0", owner, spec: spec);

        var refusal = PodHarm.WhyNot(FaultKinds.Find(fault)!, pod, node, inside, PodFiles.Parse("", ""));

        Assert.Equal(why, why is null ? refusal : refusal?[..why.Length]);
    }

    [Theory]
    [InlineData("/data/pg", "/data/pg", "", "its data in /data/pg would go with it; a VOLUME of its image hides")]
    [InlineData("/data/pg/16", "/data/pg", "", "its data in /data/pg/16")]
    [InlineData("/data", "/data/db", "", null)]
    [InlineData(null, "/data/db", "/data/db/log", "its files in /data/db")]
    [InlineData(null, "/data/db", "/data/db/dump\nlrwx------ 1 -> /data/table", "its files in /data/db")]
    [InlineData(null, "/data/db", "", "its files in /data/db")]
    [InlineData(null, "/data/db", "/data/tls.key", "its files in /data/db")]
    [InlineData(null, "/data/db", "/data/tls.key\nl-wx------ 1 -> /data/host.err", "its files in /data/db")]
    [InlineData(null, "/data/db", "/data/tls.key\nlrwx------ 1 -> /data/server.log", "its files in /data/db")]
    [InlineData(null, "/data/db", "/data/tls.key\nlrwx------ 1 -> /dev/null", "its files in /data/db")]
    [InlineData(null, "/data/db", "/data/tls.key\nlrwx------ 1 -> /data/table", null)]
    [InlineData(null, "/etc/hosts", "/data/log", null)]
    public void The_real_mounts_and_the_open_files_show_where_the_data_are(
        string? data, string mount, string open, string? why)
    {
        var node = new FoundNode("db-0/db", "db-0", 5432, null) { DataDirectory = data };
        var files = PodFiles.Parse(
            $"overlay / overlay rw,relatime 0 0\n/dev/b /data ext4 rw 0 0\n/dev/a {mount} ext4 rw 0 0\n/dev/a /data/x ext4 ro 0 0\n",
            $"total 0\nlr-x------ 1 db db 64 Jan 4 12:00 7 -> {open}\n"
                + $"lr-x------ 1 db db 64 Jan 4 12:00 255 -> {mount}/start.sh\n");

        Assert.All([FaultKinds.Delete, FaultKinds.Kill], fault =>
        {
            var refusal = PodHarm.WhyNot(fault, Pod("db-0"), node, new PodInside(["tini"], [], true), files);
            Assert.Equal(why, why is null ? refusal : refusal?[..why.Length]);
        });
    }

    [Theory]
    [InlineData("{type: OnDelete}", "old", true)]
    [InlineData("{type: OnDelete}", "new", false)]
    [InlineData("{rollingUpdate: {partition: 1}}", "old", true)]
    [InlineData("{rollingUpdate: {partition: 2}}", "old", false)]
    [InlineData("{rollingUpdate: {partition: 2}}", "new", true)]
    public void A_deletion_is_refused_if_the_replacement_would_have_another_revision(
        string strategy, string revision, bool isRefused)
    {
        var pod = Pod("db-1");
        pod.SetLabel("controller-revision-hash", revision);
        var set = KubernetesYaml.Deserialize<V1StatefulSet>(
            $"{{spec: {{updateStrategy: {strategy} }}, status: {{currentRevision: old, updateRevision: new}} }}");

        Assert.Equal(isRefused, PodHarm.WhyUpgraded(pod, set) is not null);
    }

    /// <summary>A letter stands for a Pod: Ready, unready for long, newly unready, or missing.</summary>
    [Theory]
    [InlineData("RRR", "RRR", null)]
    [InlineData("RRR", "RnR", 1)]
    [InlineData("RRR", "RR-", 2)]
    [InlineData("RRR", "uRR", 0)]
    [InlineData("RnR", "RuR", 1)]
    [InlineData("Ruu", "nRu", null)]
    [InlineData("Ruu", "unu", 1)]
    public void A_round_waits_until_as_many_Pods_are_Ready_as_before_the_first(
        string before, string after, int? awaited)
    {
        var now = DateTime.UnixEpoch.AddDays(1);
        var readiness = new PodReadiness();

        var first = readiness.Awaited([.. before.Select(Of)], now);
        Assert.Equal(before.Contains('n', StringComparison.Ordinal), first.Count > 0);
        readiness.Begin([.. before.Select(Of)], now);
        Assert.Equal(awaited, readiness.Awaited([.. after.Select(Of)], now).Cast<int?>().FirstOrDefault());

        V1Pod? Of(char state) => state == '-' ? null : new()
        {
            Metadata = new() { CreationTimestamp = DateTime.UnixEpoch },
            Status = new() { Conditions = [ConditionOf(state)] },
        };

        V1PodCondition ConditionOf(char state) => new()
        {
            Type = "Ready", Status = state == 'R' ? "True" : "False",
            LastTransitionTime = state == 'n' ? now : DateTime.UnixEpoch,
        };
    }

    [Theory]
    [InlineData("[databases]\nweb-2 = host=db-1 dbname=web-2 user=web-2", "db-1 pool-0")]
    [InlineData("backend_hostname0 = 'db-1.peers.shop.svc.cluster.local'\n# host = web-2\nlogdir = '/var/web-2'", "db-1 pool-0")]
    [InlineData("server one 10.1.0.1:5432 check", "db-1 pool-0")]
    [InlineData("* = host=elsewhere.example", null)]
    public async Task Behind_an_idle_pooler_only_the_Pods_that_it_names_as_hosts_are_entered(
        string file, string? expected)
    {
        V1Pod[] pods = [Pod("pool-0", "ReplicaSet"), Pod("db-1", spec: "subdomain: peers,"), Pod("web-2", owner: null)];
        pods[0].Spec.Containers[0].Command = ["pgbouncer", "/etc/pool.ini"];
        pods[0].Spec.Containers[0].Env = [new() { Name = "WEB_SERVICE_HOST", Value = "10.1.0.2" }];
        var doors = new NoShell { File = file };

        var failure = await Record.ExceptionAsync(() => new PodListing(Scope("shop", pods), doors, DateTime.UtcNow).ListAsync([]));

        Assert.Equal(expected ?? "pool-0", string.Join(' ', doors.Entered.Order()));
        Assert.Equal(expected is null ? typeof(UsageException) : null, failure?.GetType());
    }

    [Theory]
    [InlineData("cnpg.io/cluster", "shop-app")]
    [InlineData("postgres-operator.crunchydata.com/cluster", "shop-pguser-shop")]
    public async Task A_Pod_without_a_shell_gets_its_program_from_its_image_and_its_logins_from_Secrets(
        string label, string secret)
    {
        var pod = Pod("db-0");
        pod.Metadata.Labels = new Dictionary<string, string> { [label] = "shop" };
        var container = pod.Spec.Containers[0];
        container.Args = ["--pass", "$(OWN)", "$(UNSET)"];
        container.EnvFrom = [new() { Prefix = "ALL_", SecretRef = new() { Name = "logins" } }];
        container.Env = [new() { Name = "OWN", ValueFrom = new() { SecretKeyRef = new() { Name = "logins", Key = "password" } } }];

        var listed = (await new PodListing(Scope("shop", pod), new NoShell(), DateTime.UtcNow).ListAsync([]))[0];

        Assert.True(listed.Runs(["postgres"]));
        Assert.Equal(["--pass", "of logins", "$(UNSET)"], listed.Arguments);
        Assert.Equal("clerk", listed.Variable("ALL_username"));
        var login = Assert.Single(listed.Logins);
        Assert.Equal(("clerk", "of " + secret, "orders"), (login.User, login.Password, login.Database));
    }

    [Theory]
    [InlineData("registry.example/coreos/etcd:v3.5", "etcd")]
    [InlineData("registry.example:5000/mirrored-coreos-etcd:v3.5", "etcd")]
    [InlineData("library-nats@sha256:00", "nats-server")]
    [InlineData("nats-server-config-reloader:1", "")]
    [InlineData("prometheus-nats-exporter", "")]
    public async Task Without_a_shell_the_end_of_the_name_of_the_image_names_the_program(string image, string program)
    {
        var pod = Pod("db-0");
        pod.Spec.Containers[0].Image = image;

        var listed = await new PodListing(Scope("shop", pod), new NoShell(), DateTime.UtcNow).ListAsync([]);

        Assert.Equal([program], listed[0].Commands);
    }

    [Theory]
    [InlineData(false, "db-0")]
    [InlineData(true, "db-0 watcher-1")]
    public async Task Only_a_partition_looks_for_Sentinels_that_share_nothing_with_their_servers(
        bool partitions, string expected)
    {
        V1Pod[] pods = [Pod("db-0"), Pod("watcher-1", "ReplicaSet"), Pod("web-2", null), Pod("foreign-3", null)];
        string[] commands = ["redis-server", "redis-sentinel", "node", "redis-sentinel"];
        foreach (var (pod, command) in pods.Zip(commands))
        {
            (pod.Spec.Containers[0].Command, pod.Spec.Containers[0].Image) = ([command], command);
        }

        var server = IPEndPoint.Parse("10.1.0.0:6379");
        OpenSocket[] sockets =
        [
            new(SocketRole.Listening, server, server, ""), new(SocketRole.Connected, server, IPEndPoint.Parse("10.1.0.1:40000"), ""),
            new(SocketRole.Connected, server, IPEndPoint.Parse("10.1.0.2:40000"), ""),
        ];
        var doors = new NoShell { First = new(["redis-server"], [], true) { Sockets = sockets } };
        var listing = new PodListing(Scope("shop", pods), doors, DateTime.UtcNow) { Partitions = partitions };

        var listed = await listing.ListAsync([]);

        Assert.Equal(expected, string.Join(' ', listed.Select(each => each.Pod).OfType<string>()));
        Assert.Equal(expected, string.Join(' ', doors.Entered));
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("alias")]
    public void A_Service_leads_to_the_Pods_of_its_endpoints_even_through_another_Service(string name)
    {
        var scope = Scope(name, Pod("db-0"), Pod("db-1"), Pod("web", owner: "ReplicaSet"));

        Assert.Equal(["db-0"], scope.Ready.Select(pod => pod.Name()));
        Assert.Equal(["db-0", "db-1"], scope.FellowsOf(scope.Behind).Select(pod => pod.Name()));
        Assert.Equal(new Dictionary<int, int> { [5000] = 5432 }, scope.Targets);
    }

    [Theory]
    [InlineData("shpo", "there is no Service 'shpo' in here; choose one such as shop, alias, outside")]
    [InlineData("outside", "no Pod is behind the Service outside in here")]
    public void A_Service_that_leads_to_no_Pod_is_refused(string name, string words) =>
        Assert.Contains(words, Assert.Throws<UsageException>(() => Scope(name, Pod("db-0"))).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("db-0", 5432, "db")]
    [InlineData("db-0.peers.shop.svc.example.org", 5432, "db")]
    [InlineData("db-0.peers", 26379, "sentinel")]
    [InlineData("db-0.peers.other.svc.cluster.local", 5432, null)]
    public void A_name_and_a_port_mean_one_container_of_a_Pod(string host, int port, string? expected)
    {
        var server = new NamedContainer("db", "db-0", ["redis-server"])
        {
            Pod = "db-0", Hosts = [.. ServiceScope.HostsOf(Pod("db-0", spec: "subdomain: peers,"))], Door = null!,
        };
        var sentinel = new NamedContainer("sentinel", "db-0/sentinel", ["redis-sentinel *:26379"])
        {
            Pod = "db-0", Hosts = server.Hosts, Door = null!,
        };
        var service = new NamedContainer("service", "db-0", []) { IsService = true, Door = null! };

        var named = new ContainerNames([server, sentinel, service]).At($"{host}:{port}");

        Assert.Equal(expected, named.SingleOrDefault()?.Id);
    }

    private static ServiceScope Scope(string name, params V1Pod[] pods)
    {
        (string Name, string Address, string Endpoint)[] all =
            [("shop", "10.96.0.1", "10.1.0.0"), ("alias", "None", "10.96.0.1"), ("outside", "10.96.0.2", "192.0.2.1")];
        var services = all.Select(each => KubernetesYaml.Deserialize<V1Service>(
            $"{{metadata: {{name: {each.Name}}}, spec: {{clusterIP: {each.Address}, ports: [{{name: db, port: 5000}}]}}}}"));
        var slices = all.Select(each => KubernetesYaml.Deserialize<V1EndpointSlice>($$$"""
            {metadata: {labels: {kubernetes.io/service-name: {{{each.Name}}} }}, ports: [{name: db, port: 5432}],
             endpoints: [{addresses: [{{{each.Endpoint}}}]}]}
            """));
        return new ServiceScope(name, "here", services, slices, pods);
    }

    private static V1Pod Pod(string name, string? owner = "StatefulSet", string volume = Claim, string spec = "")
    {
        var pod = KubernetesYaml.Deserialize<V1Pod>($$"""
            metadata: {name: {{name}}, namespace: shop}
            spec: { {{spec}} volumes: [{name: data, {{volume}} }, {name: tmp, emptyDir: {} }],
              containers: [{name: db, image: "registry.example/postgres:16",
                volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}]}] }
            status: {podIPs: [{ip: "10.1.0.{{name[^1]}}"}], containerStatuses: [{name: db, state: {running: {} } }]}
            """);
        pod.Metadata.OwnerReferences = owner is null ? null : [new() { Controller = true, Kind = owner, Uid = owner }];
        return pod;
    }

    private sealed class NoShell : IPodDoors, IContainerDoor
    {
        public List<string> Entered { get; } = [];

        /// <summary>The view into the first Pod, if that has a shell after all.</summary>
        public PodInside? First { get; init; }

        /// <summary>The text of every file.</summary>
        public string? File { get; init; }

        public Task<PodInside?> LookAsync(V1Pod pod, string container)
        {
            Entered.Add(pod.Name());
            return Task.FromResult(Entered.Count == 1 ? First : null);
        }

        public Task<string?> ReadAsync(string path) => Task.FromResult(File);

        public int? PortBehind(string address) => null;

        public INodeTunnel TunnelTo(FoundNode node, string? clientAddress) => throw new NotSupportedException();

        public Task<string> ReachAsync(string host, int port, bool mayMove) => throw new NotSupportedException();

        public Task<IReadOnlyDictionary<string, string>> SecretAsync(string name) =>
            Task.FromResult<IReadOnlyDictionary<string, string>>(
                new Dictionary<string, string> { ["username"] = "clerk", ["password"] = "of " + name, ["dbname"] = "orders" });

        public IContainerDoor To(V1Pod pod, string? container) => this;

        public IContainerDoor To(V1Service service) => null!;

        public string ReachAnnounced(string address) => address;

        public string NameTunnels(string text) => text;
    }
}
