using Testbed.Harness.Attached.Faults;
using static Testbed.Harness.Kubernetes.Pods.ShellStream;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>
/// The scripts that run in a user's Pod. They need only a POSIX shell, <c>cat</c> and <c>timeout</c>.
/// </summary>
internal static class PodScripts
{
    /// <summary>A fault ends by itself this long after the last line from the harness.</summary>
    public const int LeaseSeconds = 20;

    public const char ProcessSeparator = '\u001e';

    /// <summary>Answers with the command lines, the environment, the path of <c>timeout</c>, and the sockets.</summary>
    public const string Look = $"""
        {Each}
        each 'cat $d/cmdline && printf "\036"'; {EndAnswer}
        cat /proc/$$/environ; {EndAnswer}
        command -v timeout; {EndAnswer}
        cat /proc/net/tcp /proc/net/tcp6; {EndAnswer}
        """;

    /// <summary>
    /// Answers with the container's mounts, and with the links to its processes' files if it has <c>ls</c>.
    /// </summary>
    public const string Files = $"""
        {Each}
        cat /proc/self/mounts; {EndAnswer}
        each 'ls -l $d/fd/'; {EndAnswer}
        """;

    /// <summary>Answers with the Pod's TCP sockets, and the address of the API server.</summary>
    public const string Sockets = $"cat /proc/net/tcp /proc/net/tcp6; {EndAnswer}; echo $KUBERNETES_SERVICE_HOST; {EndAnswer}";

    /// <summary>Answers with a file of up to 1 MiB, unless it is missing or unreadable.</summary>
    public const string Read = $"""[ -f "$1" ] || exit; head -c 1048576 <"$1" && {EndAnswer}""";

    /// <summary>Answers once the processes are stopped, so that none can react to another's end.</summary>
    public const string Kill = $"""
        {Each}
        trap '' PIPE
        {Stop} || exit
        {EndAnswer}; each '{NotFirst} kill -KILL $p'
        """;

    /// <summary>
    /// Defines <c>each COMMAND</c>, which visits the container's other processes. Their control group distinguishes
    /// them from those of the Pod's other containers.
    /// </summary>
    private const string Each = """
        group() { g=; while read -r line; do g=$g$line; done <$1/cgroup; }
        each() {
          read -r self _ </proc/self/stat
          group /proc/self; own=$g
          for d in /proc/[0-9]*; do
            p=${d#/proc/}; group $d
            [ "$g" != "$own" ] || [ $p = $$ ] || [ $p = $self ] || eval "$1"
          done 2>/dev/null
          true
        }
        """;

    private const string NotFirst = "[ $p = 1 ] ||";

    /// <summary>The second pass stops the processes that were forked during the first.</summary>
    private const string Stop = $$"""
        foreign=$(each '{{NotFirst}} kill -0 $p || [ ! -d $d ] || echo $p')
        [ -z "$foreign" ] || echo "its user may not signal the processes" $foreign >&2
        [ -z "$foreign" ] && each '{{NotFirst}} kill -STOP $p' && each '{{NotFirst}} kill -STOP $p'
        """;

    public static string Pause => Each + "\n" + Held(Stop, $"each '{NotFirst} kill -CONT $p'");

    /// <summary>Answers with the kernel's counters before and after the partition.</summary>
    public static string Partition(int fault, IReadOnlyList<string> addresses) => Held(
        string.Join(" && ", BlackholeRoutes.Commands("add", addresses, fault).Prepend(BlackholeRoutes.Counters)),
        string.Join("; ", BlackholeRoutes.Commands("del", addresses, fault).Append(BlackholeRoutes.Counters)));

    /// <summary>
    /// Applies a fault at the first empty line, and undoes it at any other line, at the end of the input, or if the
    /// lines stop coming. It runs in the background, since a runtime may kill the shell of a client that has gone.
    /// </summary>
    private static string Held(string apply, string undo) => $$"""
        apply() {
        {{apply}}
        }
        undo() { {{undo}}; }
        renewed() { timeout {{LeaseSeconds}} sh -c 'read -r line && [ -z "$line" ]'; }
        trap '' HUP PIPE
        exec 3<&0
        (
          renewed || exit
          apply || { undo 2>/dev/null; exit; }
          {{EndAnswer}}
          while renewed; do :; done
          undo; {{EndAnswer}}
        ) <&3 &
        wait
        """;
}
