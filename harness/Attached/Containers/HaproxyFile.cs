using System.Globalization;
using Testbed.Clients;

namespace Testbed.Harness.Attached.Containers;

/// <summary>
/// Reads where the ports of HAProxy can lead. Asking shows only where one leads now, and so cannot distinguish a port
/// that follows the primary from one that is fixed to it.
/// </summary>
internal static class HaproxyFile
{
    /// <summary>Returns the host behind each port that has only one server. Empty without a readable file.</summary>
    public static async Task<Dictionary<int, string>> FixedPortsAsync(NamedContainer proxy)
    {
        var file = proxy.Runs(["haproxy"]) ? await new ContainerLogins(proxy).ConfigurationAsync(".cfg") : null;
        return FixedPortsIn(file?.Text ?? "");
    }

    public static Dictionary<int, string> FixedPortsIn(string text)
    {
        List<List<string[]>> sections = [[]];
        foreach (var line in text.Split('\n'))
        {
            var words = line.Split('#')[0].Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
            if (words is ["listen" or "frontend" or "backend" or "defaults" or "peers" or "ring", ..])
            {
                sections.Add([]);
            }

            sections[^1].Add(words);
        }

        Dictionary<int, string> hosts = [];
        foreach (var section in sections)
        {
            var backend = section.Find(words => words is ["default_backend", _])?[1];
            var servers = section.Concat(sections.Find(other => other is [["backend", var name], ..] && name == backend) ?? [])
                .Where(words => words is ["server" or "server-template" or "use_backend", ..]).ToList();
            foreach (var bind in section.Where(words => words is ["bind", _, ..]))
            {
                if (servers is [["server", _, var address, ..]]
                    && int.TryParse(bind[1].Split(':')[^1], CultureInfo.InvariantCulture, out var port))
                {
                    hosts[port] = address.Split(':')[0];
                }
            }
        }

        return hosts;
    }
}
