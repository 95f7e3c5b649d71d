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
          --founders N          number of initial members; further entries in --nodes join later (default: all)
          --join                the node has lost its data, so it must not help to replace a lost cluster
          --data-elements K     number of data elements (k) for ecc (default 3); ignored by raft
        {{string.Join('\n', KnownCores.All.Select(core => core.Help))}}
          --durability LEVEL    'os' (default): data survives a process crash; 'fsync': data survives a power
                                failure; 'memory': data is lost when the node exits
          --data DIR            directory for the log and node.json, which ties the directory to this node and
                                configuration; with '--durability memory' it stores only node.json and a membership
                                marker, which prevents the nodes from silently bootstrapping a new cluster after
                                they all crash
          --cluster NAME        cluster name; connections and directories from other clusters are rejected
                                (default: $TESTBED_CLUSTER; if that is unset, any name is accepted)
          --refuse-damaged-log  exit with code 74 if the log is damaged; by default the log is moved aside and the
                                node rejoins as a new, empty member
          --seed N              seed for the node's random number generator (default 1)
          --listen HOST         IP address to listen on, * for all (default 127.0.0.1)
          --certificates DIR    enable TLS, except for metrics, using cert.pem and key.pem in DIR; peers and clients
                                must present the same certificate
          --transport NAME      stream transport: 'raw' (default) bypasses HTTP; 'grpc' uses gRPC for all streams
          --round-trips MS,...  this node's round trip to every node in --nodes, in milliseconds, with 0 for its
                                own site; timeouts are fitted to these, and near nodes are preferred
          --log-bytes BYTES     minimum log growth between checkpoints, and how much log raft keeps for a
                                follower before it sends a snapshot (default 67108864)
          --metrics HOST:PORT   serve Prometheus metrics at http://HOST:PORT/metrics (default off)
          --exit-with-parent    exit when standard input is closed
          --allow-faults        let any client slow this node's disk, change its clocks and simulate a power
                                failure; for testing only
          --test-lie            occasionally return a wrong value; only for testing the checker
          --test-rot            occasionally corrupt a stored element; only for testing repair
          --test-plant NAME     inject the named bug; only for testing the checker
          --test-slow PERCENT   increase CPU usage by this percentage; only for testing comparisons
          --test-chatter        raft only: reply to each write twice; only for testing comparisons
          --help                print this help

        testbed-node --health HOST:PORT [--certificates DIR]
                                          exit with 0 if that node is serving, otherwise with 1
        testbed-node --costs              print the message, log and memory cost of each operation as JSON, measured
                                          deterministically on a simulated healthy cluster
        testbed-node --formats            print the wire and storage format versions of this build as JSON

        """;
}
