using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Broker.Chaos.Workloads;
using Broker.Chaos.Workloads.Metadata;
using Broker.Chaos.Workloads.Queues;
using Broker.Chaos.Workloads.Transactions;
using Broker.Client;

namespace Broker.Chaos.Runs;

/// <summary>What the command line can name, and what each name stands for.</summary>
internal static class Choices
{
    private static readonly (string Name, Func<IWorkload> Make)[] WorkloadTable =
    [
        ("queue", () => new Queue()),
        ("pipeline", () => new Pipeline()),
        ("group", () => new Group()),
        ("txn", () => new Txn()),
        ("bank", () => new Bank()),
        ("register", () => new Registers()),
        ("topics", () => new Topics()),
        ("share", () => new Share()),
        ("share-txn", () => new Share(inTransactions: true)),
    ];

    private static readonly (string Name, Func<int, Task<INetwork>> Make)[] NetworkTable =
    [
        ("namespaces", async nodes => await NamespaceNetwork.CreateAsync(nodes)),
        ("proxy", async nodes => await ProxyNetwork.CreateAsync(nodes)),
    ];

    public static ImmutableArray<string> Workloads { get; } = [.. WorkloadTable.Select(each => each.Name)];

    public static ImmutableArray<string> Networks { get; } = [.. NetworkTable.Select(each => each.Name)];

    public static IWorkload Workload(string name) => Find(WorkloadTable, name)();

    public static Task<INetwork> NetworkAsync(string name, int nodes) => Find(NetworkTable, name)(nodes);

    private static T Find<T>((string Name, T Make)[] table, string name) =>
        Array.Find(table, each => each.Name == name).Make
        ?? throw new ClusterException($"'{name}' is not one of {string.Join(", ", table.Select(each => each.Name))}");
}
