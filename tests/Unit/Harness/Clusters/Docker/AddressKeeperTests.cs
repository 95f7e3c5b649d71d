using CsCheck;
using Docker.DotNet.Models;
using Testbed.Harness.Docker;
using Testbed.Harness.Docker.Attached;

namespace Testbed.Tests.Unit.Clusters;

public sealed class AddressKeeperTests
{
    [Fact]
    public async Task A_container_comes_back_at_its_addresses_on_any_networks()
    {
        var withPlaceholders = 0;
        await Gen.Int.SampleAsync(async seed =>
        {
            var docker = new ModelEngine(new Random(seed));
            var before = docker.StopTarget();
            var isInReach = docker.Networks
                .All(each => each.StartsUntil(before[each.Id]) <= AddressKeeper.MaxPlaceholders);

            await new AddressKeeper(docker).StartAsync(ModelEngine.Target, Words(before));

            Assert.Equal(before.Keys, docker.AddressesOfTarget().Keys);
            Assert.True(!isInReach || Words(before) == Words(docker.AddressesOfTarget()));
            Assert.Empty(docker.Placeholders);
            withPlaceholders += isInReach && docker.Started > 0 ? 1 : 0;
        }, iter: 2000, threads: 1);
        Assert.InRange(withPlaceholders, 500, 2000);
    }

    [Fact]
    public Task A_container_starts_although_others_take_addresses_or_placeholders_fail() =>
        Gen.Int.SampleAsync(async seed =>
        {
            var random = new Random(seed);
            var docker = new ModelEngine(random);
            var before = docker.StopTarget();
            docker.BeforePlaceholder = network =>
            {
                var draw = random.Next(8);
                if (draw == 0)
                {
                    throw new EngineException("no image");
                }

                // A newcomer that took the last address would leave none for any way of starting the container.
                if (draw <= 2 && network.Free.Count() > 1)
                {
                    network.Join($"newcomer-{random.Next()}");
                }
            };

            await new AddressKeeper(docker).StartAsync(ModelEngine.Target, Words(before));

            Assert.Equal(before.Keys, docker.AddressesOfTarget().Keys);
            Assert.Empty(docker.Placeholders);
        }, iter: 1000, threads: 1);

    private static string Words(Dictionary<string, string> addresses) =>
        string.Join(' ', addresses.Select(each => $"{each.Key}={each.Value}"));

    /// <summary>A subnet within a /24, with a mark for each address as in libnetwork's default allocator.</summary>
    private sealed class Pool
    {
        private readonly string _prefix;
        private readonly bool[] _taken;
        private readonly int _first;
        private readonly int _size;

        public Pool(string prefix, Random random)
        {
            _prefix = prefix;
            var bits = random.Next(3, 9);
            var rangeBits = random.Next(2) == 0 ? bits : random.Next(3, bits + 1);
            _taken = new bool[1 << bits];
            _taken[0] = _taken[^1] = true;
            _size = 1 << rangeBits;
            _first = random.Next(_taken.Length / _size) * _size;
            var isGatewayGiven = random.Next(2) == 0;
            var gateway = Take(isGatewayGiven ? Unused() : Free.First());
            Config = new IPAMConfig
            {
                Subnet = $"{prefix}0/{32 - bits}",
                IPRange = rangeBits == bits ? "" : $"{prefix}{_first}/{32 - rangeBits}",
                Gateway = isGatewayGiven || random.Next(2) == 0 ? gateway : "",
                AuxAddress = Enumerable.Range(0, random.Next(3)).ToDictionary(n => $"aux{n}", _ => Take(Unused())),
            };

            int Unused() => Enumerable.Range(0, _taken.Length).Where(host => !_taken[host])
                .MinBy(host => random.Next(8) + (random.Next(2) * Math.Abs(host - _first)));
        }

        public IPAMConfig Config { get; }

        public IEnumerable<int> Free => Enumerable.Range(_first, _size).Where(host => !_taken[host]);

        public string AddressOf(int host) => $"{_prefix}{host}";

        public string Take(int host)
        {
            _taken[host] = true;
            return AddressOf(host);
        }

        public void Release(int host) => _taken[host] = false;
    }

    private sealed class Network(int number, Random random)
    {
        private readonly Pool[] _pools =
            [.. Enumerable.Range(0, random.Next(1, 4)).Select(pool => new Pool($"10.{number}.{9 - pool}.", random))];

        public string Id { get; } = $"net{number}";

        public Dictionary<string, (Pool Pool, int Host)> Members { get; } = [];

        public IEnumerable<(Pool Pool, int Host)> Free =>
            _pools.SelectMany(pool => pool.Free, (pool, host) => (pool, host));

        public string AddressOf(string container) => Members[container].Pool.AddressOf(Members[container].Host);

        public int StartsUntil(string address) =>
            Free.TakeWhile(each => each.Pool.AddressOf(each.Host) != address).Count();

        public void Join(string container)
        {
            var (pool, host) = Free.Any() ? Free.First() : throw new EngineException("no available IPv4 addresses");
            pool.Take(host);
            Members[container] = (pool, host);
        }

        public void Leave(string container)
        {
            if (Members.Remove(container, out var held))
            {
                held.Pool.Release(held.Host);
            }
        }

        public NetworkResponse Inspect() => new()
        {
            IPAM = new IPAM { Config = [new() { Subnet = "fd00::/64" }, .. _pools.Select(pool => pool.Config)] },
            Containers = Members.Keys.ToDictionary(id => id, id => new EndpointResource { IPv4Address = AddressOf(id) + "/24" }),
        };
    }

    private sealed class ModelEngine(Random random) : IAddressEngine
    {
        public const string Target = "db";

        public Network[] Networks { get; } =
            [.. Enumerable.Range(0, random.Next(1, 3)).Select(n => new Network(n, random))];

        public Action<Network> BeforePlaceholder { get; set; } = _ => { };

        public int Started { get; private set; }

        public IEnumerable<string> Placeholders =>
            Networks.SelectMany(each => each.Members.Keys).Where(id => id.StartsWith("placeholder", StringComparison.Ordinal));

        /// <summary>Starts containers around the target, and stops it and some others. Returns its addresses.</summary>
        public Dictionary<string, string> StopTarget()
        {
            foreach (var network in Networks)
            {
                var count = random.Next(1, Math.Min(40, network.Free.Count()) + 1);
                var place = random.Next(count);
                string[] names = [.. Enumerable.Range(0, count).Select(n => n == place ? Target : $"other-{n}")];
                Array.ForEach(names, network.Join);
                var share = random.NextDouble();
                var leaving = Array.FindAll(names, name => name != Target && random.NextDouble() < share);
                Array.ForEach(leaving, network.Leave);
            }

            var addresses = AddressesOfTarget();
            Array.ForEach(Networks, network => network.Leave(Target));
            return addresses;
        }

        public Dictionary<string, string> AddressesOfTarget() => Networks
            .Where(each => each.Members.ContainsKey(Target))
            .ToDictionary(each => each.Id, each => each.AddressOf(Target));

        public Task<NetworkResponse> InspectAsync(string network) => Task.FromResult(Named(network).Inspect());

        public Task<string> StartPlaceholderAsync(string network)
        {
            BeforePlaceholder(Named(network));
            var id = $"placeholder-{Started++}";
            Named(network).Join(id);
            return Task.FromResult(id);
        }

        public Task StartAsync(string container)
        {
            if (!Networks.All(network => network.Free.Any()))
            {
                throw new EngineException("no available IPv4 addresses");
            }

            Array.ForEach(Networks, network => network.Join(container));
            return Task.CompletedTask;
        }

        public Task RemoveAsync(string placeholder)
        {
            Array.ForEach(Networks, network => network.Leave(placeholder));
            return Task.CompletedTask;
        }

        private Network Named(string id) => Networks.Single(network => network.Id == id);
    }
}
