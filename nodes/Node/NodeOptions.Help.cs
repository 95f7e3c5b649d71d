using Testbed.Node.Cores;

namespace Testbed.Node;

/// <content>The help text, which also declares the options. See <see cref="Arguments"/>.</content>
internal sealed partial record NodeOptions
{
    public static string Help { get; } = $$"""
        testbed-node: one node of a Testbed cluster

          testbed-node --id 0 --strategy raft --nodes 127.0.0.1:7001,127.0.0.1:7002 --data /tmp/n0

          --id N                this node's zero-based index in --nodes
          --strategy NAME       raft or ecc
          --nodes A,B,...       host:port of every node, in the same order on every node
          --founders N          the first N of --nodes form the initial cluster; the others join it (default all)
          --join                if --data is empty, join as a new member instead of founding a cluster
          --data-elements K     number of data elements (k) for ecc (default 3); ignored by raft
        {{string.Join('\n', KnownCores.All.Select(core => core.Help))}}
          --durability LEVEL    os: survives a process crash (default); fsync: survives a power failure;
                                memory: nothing is persisted, so a restarted node is empty
          --data DIR            directory for the log and node.json, which prevents its use by another node or
                                configuration; at level memory it holds only node.json and a marker that the node
                                was in a cluster, so that nodes that all crash at once do not silently form a
                                new one
          --cluster NAME        cluster name; connections and directories from other clusters are rejected
                                (default: the environment variable TESTBED_CLUSTER, else any)
          --refuse-damaged-log  exit with code 74 if the log is damaged; by default the log is moved aside and the
                                node rejoins as a new, empty member
          --seed N              seed of the node's random choices (default 1)
          --listen HOST         IP address to listen on, * for all (default 127.0.0.1)
          --certificates DIR    enable TLS, except for metrics, using cert.pem and key.pem in DIR; peers and clients
                                must present the same certificate
          --transport NAME      raw: streams bypass HTTP (default); grpc: all streams are gRPC calls
          --log-bytes BYTES     minimum log growth between checkpoints, and how much log raft keeps for a
                                follower before it sends a snapshot (default 67108864)
          --metrics HOST:PORT   serve Prometheus metrics at http://HOST:PORT/metrics (default off)
          --exit-with-parent    exit when standard input is closed
          --allow-faults        let any client slow this node's disk, change its clocks and simulate a power
                                failure; for testing only
          --test-lie            occasionally return a wrong value; only for testing the checker
          --test-rot            occasionally corrupt a stored element; only for testing repair
          --test-plant NAME     run with a planted bug; only for testing the checker
          --test-slow PERCENT   use this much more CPU time; only for testing comparisons
          --test-chatter        raft only: reply to each write twice; only for testing comparisons
          --help                print this help

        testbed-node --health HOST:PORT [--certificates DIR]
                                          exit with 0 if that node is serving, otherwise with 1
        testbed-node --costs              print the message, log and memory cost of each operation as JSON, measured
                                          deterministically on a simulated healthy cluster
        testbed-node --formats            print the wire and storage format versions of this build as JSON

        """;
}
