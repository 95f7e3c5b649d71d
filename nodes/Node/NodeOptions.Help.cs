using Testbed.Node.Cores;

namespace Testbed.Node;

/// <content>The help text, which also declares the options. See <see cref="Arguments"/>.</content>
internal sealed partial record NodeOptions
{
    public static string Help { get; } = $$"""
        testbed-node: one node of a Testbed cluster

          testbed-node --id 0 --strategy raft --nodes 127.0.0.1:7001,127.0.0.1:7002 --data /tmp/n0

          --id N                this node's place in --nodes, from 0
          --strategy NAME       raft or ecc
          --nodes A,B,...       host:port of every node, in the same order on every node
          --founders N          the first N of --nodes found the cluster, the others join it (default all)
          --join                with nothing in --data, join as a new member instead of founding
          --data-elements K     data elements k of ecc (default 3); ignored by raft
        {{string.Join('\n', KnownCores.All.Select(core => core.Help))}}
          --durability LEVEL    os: survives a killed process (default); fsync: survives the machine;
                                memory: nothing is kept, a restarted node is empty
          --data DIR            directory for this node's log and node.json, which names its owner: another node or
                                another code does not start on it; at level memory it holds only node.json and a
                                marker that the node was in a cluster, so that nodes which all die at once do not
                                found a new one
          --cluster NAME        the cluster of this node and its directory; those of other clusters are refused
                                (default: the environment variable TESTBED_CLUSTER, else any)
          --refuse-damaged-log  end with exit code 74 when the log is damaged; without, it is put aside, and the node
                                comes back empty, as a new member
          --seed N              seed of the node's random choices (default 1)
          --listen HOST         IP address to listen on, * for all (default 127.0.0.1)
          --certificates DIR    TLS for all but the metrics: the directory's cert.pem, with its key.pem, is what this
                                node shows, and it takes only nodes and clients that show the same
          --transport NAME      raw: streams need no HTTP (default); grpc: all are gRPC calls
          --log-bytes BYTES     least growth of the log between checkpoints, and how much of it raft keeps for a
                                follower before it sends a snapshot (default 67108864)
          --metrics HOST:PORT   Prometheus text under http://HOST:PORT/metrics (default off)
          --exit-with-parent    end when standard input ends
          --allow-faults        let everybody who reaches this node slow its disk, change its clocks and take its
                                power; for tests of clusters only
          --test-lie            answer wrongly now and then; for tests of the checker only
          --test-rot            let a stored element decay now and then; for tests of the repair only
          --test-plant NAME     run with a planted bug; for tests of the checker only
          --test-slow PERCENT   take so much more CPU time; for tests of comparisons only
          --test-chatter        raft only: answer each write twice; for tests of comparisons only
          --help                print this

        testbed-node --health HOST:PORT [--certificates DIR]
                                          exit code 0 when the node there serves, 1 when not
        testbed-node --costs              what operations cost this build in messages, log and memory, counted in a
                                          healthy cluster within one thread, as JSON; the same for the same build
        testbed-node --formats            which versions of messages and stored data this build understands, as JSON

        """;
}
