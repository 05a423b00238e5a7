using Broker.Interop.Tests.Clients;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>
/// A setup file that the old command line applies once. In each round, neither command line may find drift.
/// </summary>
internal sealed class SetupFileUse(string oldExecutable) : IFeatureUse
{
    private const string Setup = """
        topics:
          - { name: depot.stock, partitions: 1, configs: { cleanup.policy: compact, segment.bytes: 64MiB } }
        queues:
          - { name: depot.picks, ttl: 1h, maxLength: 100, overflow: drop-oldest, singleActiveConsumer: true }
        vhosts:
          - name: depot
        exchanges:
          - { name: moves, vhost: depot, type: headers }
        declaredQueues:
          - { name: "audit:new", vhost: depot, arguments: { x-max-priority: 5 }, policy: { x-message-ttl: 60000 } }
        bindings:
          - { source: moves, vhost: depot, queue: "audit:new", arguments: { x-match: any, aisle: 2, zone: "2" } }
        teams:
          - { prefix: depot., maxPartitions: 20, maxBytes: 1GiB, minReplicationFactor: 3, allowRestore: true }
        quotas:
          - { clientId: depot.scanner, producer_byte_rate: 1000000 }
        """;

    public Task CreateAsync(Round round) => ApplyAsync(round, oldExecutable, "--yes");

    public Task RunAsync(Round round) =>
        Task.WhenAll(ApplyAsync(round, oldExecutable, "--check"), ApplyAsync(round, Tree.Executable, "--check"));

    // With --prune, a resource that has appeared in the prefix is drift too. Drift exits with 3, which throws.
    private static Task<string> ApplyAsync(Round round, string executable, string mode) => ChildProcess.RunAsync(
        executable, ["apply", "-", mode, "--prefix", "depot.", "--prune", "-b", round.Cluster.Bootstrap], Setup);
}
