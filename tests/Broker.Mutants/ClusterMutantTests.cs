using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Mutants;

/// <summary>
/// Deliberate bugs of Server, each caught by clusters of whole brokers.
/// </summary>
[Trait("Tier", "Full")]
public sealed class ClusterMutantTests
{
    private static readonly Dictionary<string, int> KnownSeeds = new()
    {
        ["Server/duplicate-answered-at-once"] = 63,
        ["Server/gap-blamed-on-producer"] = 4,
        ["Server/log-start-before-commit"] = 71,
        ["Server/log-start-goes-back"] = 5,
        ["Server/unknown-told-as-not-written"] = 6,
    };

    /// <summary>Clients seldom ask in the moment in which it shows; Server's own tests of that moment do.</summary>
    private static readonly HashSet<string> CaughtByStories =
    [
        "Server/fresh-leader-serves", "Server/min-insync-ignored", "Server/producer-state-survives-truncation",
        "Server/settings-shown-late",
    ];

    /// <summary>What is chosen is planned without a machine, and so are its stories.</summary>
    private static readonly string[] Planned =
    [
        "Server/rebuild-", "Server/config-by-name", "Server/config-deletion-ignored",
        "Server/config-durability-changed", "Server/config-kept-though-replaced",
    ];

    private static readonly SeedSearch Search =
        new(seed => new ClusterWorld(seed, WorldOptions.Default), seeds: 200, KnownSeeds);

    /// <summary>Only where configs change can they show.</summary>
    private static readonly HashSet<string> Configured =
    [
        "Server/config-not-in-force", "Server/settings-forgotten", "Server/settings-not-in-force",
    ];

    private static readonly SeedSearch Configs =
        new(seed => new ClusterWorld(seed, WorldOptions.Configuring), seeds: 20, KnownSeeds);

    public static TheoryData<string> Mutations =>
        [.. Mutant.All.Where(name => name.StartsWith("Server/", StringComparison.Ordinal))];

    [Fact]
    public void Without_a_mutation_the_same_worlds_and_stories_are_sound()
    {
        Search.AssertSound();
        Assert.Null(Stories.FirstToFail("Broker.Server.Tests"));
        Assert.Null(Stories.FirstToFail("Broker.Metadata.Tests"));
        Assert.Null(Stories.FirstToFail("Broker.Simulation.Tests"));
    }

    [Theory]
    [MemberData(nameof(Mutations))]
    public void A_mutation_is_caught(string mutation) =>
        (Configured.Contains(mutation) ? Configs : Search).AssertCaught(mutation, CatcherOf(mutation));

    private static Func<string?>? CatcherOf(string mutation) =>
        Array.Exists(Planned, planned => mutation.StartsWith(planned, StringComparison.Ordinal))
            ? () => Stories.FirstToFail("Broker.Metadata.Tests")
        : mutation == "Server/failure-unheard-in-a-stop" ? () => Stories.FirstToFail("Broker.Simulation.Tests")
        : CaughtByStories.Contains(mutation) ? () => Stories.FirstToFail("Broker.Server.Tests")
        : null;
}
