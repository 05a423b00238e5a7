using Broker.Interleaving;
using Xunit;

namespace Broker.Server.Tests.Threads;

/// <summary>Scenarios that pass in their own tests fail, and replay, with a race in the production code.</summary>
[Collection(nameof(Interleavings))]
public sealed class PlantedRaceTests
{
    // Without this check, the code is that of release 1.1.0.
    [Fact]
    public void Finds_overlapping_timer_callbacks() => HarnessTests.AssertFinds(
        "data race.*DeadlineQueue.Fire|Collection was modified|Values differ",
        TimingRaceTests.OverdueAsync,
        new IgnoredCheck("DeadlineQueue.Fire", "_firing", false));

    [Fact]
    public void Finds_a_lost_wake_up() =>
        HarnessTests.AssertFinds("lost wake-up", TimingRaceTests.WakeAsync, new MissingLock("Wake.WaitAsync"));

    [Fact]
    public void Finds_an_unguarded_collection() => HarnessTests.AssertFinds(
        "data race|Values differ", CoordinatorRaceTests.BudgetAsync, new MissingLock("StateBudget.Add"));

    [Fact]
    public void Finds_a_claim_that_overlaps_an_acquisition() => HarnessTests.AssertFinds(
        "Assert.Single",
        QueueRaceTests.CompeteAsync,
        new IgnoredCheck("PartitionConsumers.Reserve", "IsHeldByOthers", false));

    [Fact]
    public void Finds_a_batch_that_takes_a_request_without_the_lock() => HarnessTests.AssertFinds(
        "data race|InvalidOperation|differ", DecisionRaceTests.DecideAsync, new MissingLock("DecisionQueue.TryExtend"));

    [Fact]
    public void Finds_a_lost_update_of_a_counter() => HarnessTests.AssertFinds(
        "Values differ", NetworkRaceTests.ContentionAsync, new NonAtomicUpdate("RequestMemory.TryReserve"));

    [Fact]
    public void Finds_a_double_completion() => HarnessTests.AssertFinds(
        "outcome outcome|settled outcome",
        CoordinatorRaceTests.ProposalAsync,
        new NonAtomicUpdate("CoordinatorProposal.Answer"));

    [Fact]
    public void Finds_a_pooled_object_that_is_released_while_in_use() => HarnessTests.AssertFinds(
        "NullReference|InvalidOperation|Values differ",
        PartitionRaceTests.TimeoutAsync,
        new IgnoredCheck("ProduceProposal.End", "Remove", true));
}
