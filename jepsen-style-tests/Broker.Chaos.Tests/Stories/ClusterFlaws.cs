using Broker.Chaos.Histories;
using static Broker.Chaos.Tests.Stories.Story;

namespace Broker.Chaos.Tests.Stories;

/// <summary>What can be wrong with groups, metadata, replicas, and the time that things take.</summary>
internal static class ClusterFlaws
{
    public static IEnumerable<Flaw> All =>
    [
        new("nonmonotonic-commit",
            Bad: story => story.CommitsOffset(0, 0, 5).CommitsOffset(0, 0, 8).FetchesOffset(1, 0, 5),
            Good: story => story.CommitsOffset(0, 0, 5).CommitsOffset(0, 0, 8).FetchesOffset(1, 0, 8)),
        new("nonmonotonic-commit",
            Bad: story => story.CommitsOffset(0, 0, 5).FetchesOffset(1, 0, -1),
            Good: story => story.FetchesOffset(1, 0, -1).CommitsOffset(0, 0, 5)),

        // A commit without an outcome may come into force at any later time.
        new("nonmonotonic-commit",
            Bad: story => Commits(story, OperationType.Fail, 5).CommitsOffset(1, 0, 8).FetchesOffset(1, 0, 5),
            Good: story => Commits(story, OperationType.Info, 5).CommitsOffset(1, 0, 8).FetchesOffset(1, 0, 5)),
        new("group-skip",
            Bad: story => Group(story).Polls(2, 0, At(1, 11)).CommitsOffset(2, 0, 2),
            Good: story => Group(story).Polls(1, 0, At(0, 10)).Polls(2, 0, At(1, 11)).CommitsOffset(2, 0, 2)),

        // What a transaction polled that was taken back is still to be had.
        new("group-skip",
            Bad: story => Group(story).Does(1, OperationType.Fail, Functions.Txn, From(0, At(0, 10)), To(1, 20))
                .Commits(2, From(0, At(1, 11)), To(1, 21)),
            Good: story => Group(story).Does(1, OperationType.Fail, Functions.Txn, From(0, At(0, 10)), To(1, 20))
                .Commits(2, From(0, At(0, 10), At(1, 11)), To(1, 21))),
        new("nonlinearizable",
            Bad: story => story.Writes(0, 0, 1).Writes(0, 0, 2).Reads(1, 0, 1),
            Good: story => story.Writes(0, 0, 1).Writes(0, 0, 2).Reads(1, 0, 2).Reads(1, 1, null)),

        // A write without an outcome is seen or not, but not both in turn.
        new("nonlinearizable",
            Bad: story => Unknown(story.Writes(0, 0, 1), 2).Reads(1, 0, 2).Reads(1, 0, 1),
            Good: story => Unknown(story.Writes(0, 0, 1), 2).Reads(1, 0, 1).Reads(1, 0, 2)),

        // A deletion without an outcome may have been done or not.
        new("lost-topic",
            Bad: story => Made(story).Deletes(OperationType.Ok, 1).Lists(0),
            Good: story => Made(story).Deletes(OperationType.Ok, 1).Lists(0, 2)),
        new("lost-topic",
            Bad: story => Made(story).Lists(0, 1),
            Good: story => Made(story).Deletes(OperationType.Info, 1).Lists(0, 2)),
        new("undead-topic",
            Bad: story => Made(story).Deletes(OperationType.Ok, 1).Lists(0, 1, 2),
            Good: story => Made(story).Deletes(OperationType.Info, 1).Lists(0, 1, 2)),
        new("different-replicas",
            Bad: story => story.Tells(Functions.Verify, new Told("t-0"), "entry 17 of t-0 differs on broker 2"),
            Good: story => story.Tells(Functions.Verify, new Told("all replicas are equal"))),
        new("broker-ended",
            Bad: story => story.Tells(Functions.Ended, new Told("broker 2"), "ended with 134 though nobody told it to"),
            Good: story => story.Tells(Functions.Start + "kill", new Told("broker 2"))),
        new("no-progress",
            Bad: story => story.Assigns(1, 0).Polls(1, 0).Does(0, OperationType.Fail, Functions.Send, To(0, 1)),
            Good: story => story.Does(0, OperationType.Fail, Functions.Send, To(0, 1)).Sends(0, 0, 2, 0)
                .Polls(1, 0, At(0, 2))),
        new("no-progress",
            Bad: story => Unknown(story, 1).Reads(1, 0, null),
            Good: story => Unknown(story, 1).Writes(1, 0, 2).Reads(1, 0, 2)),
        new("no-progress",
            Bad: story => story.Writes(0, 0, 1),
            Good: story => story.Writes(0, 0, 1).Reads(1, 0, 1)),
        new("no-progress",
            Bad: story => story.Assigns(1, 0).Polls(1, 0),
            Good: story => story.Assigns(1, 0).Sends(0, 0, 2, 0).Polls(1, 0, At(0, 2))),

        // Another partition does not end the outage, and a missing majority does not excuse it.
        new("writes-stopped",
            Bad: story => SendsFail(story.Tells(Functions.MajorityLost, new Told("")), 31).Sends(1, 1, 20, 0),
            Good: story => SendsFail(story, 300).Sends(1, 0, 20, 1)),
        new("writes-stopped",
            Bad: story => SendsFail(story, 31),
            Good: story => SendsFail(story, 29).Wait(60).Sends(1, 1, 20, 0)),
        new("writes-stopped",
            Bad: story => SendsFail(story, 31).Deletes(OperationType.Ok, 1),
            Good: story => SendsFail(story, 31).Deletes(OperationType.Info, 0)),
        new("consumer-stuck",
            Bad: story => FinalReadFails(story),
            Good: story => FinalReadFails(story).ReadsAll(3, 0, At(0, 10))),
        new("consumer-stuck",
            Bad: story => Group(story).Tells(Functions.GroupStuck, new Told("its lag is 2")),
            Good: story => Group(story).CommitsOffset(1, 0, 2)),
        new("fault-not-fired",
            Bad: story => story.Tells(Functions.FaultNotFired, new Told("kill")),
            Good: story => story.Tells(Functions.Start + "kill", new Told("broker 2"))),
        new("corrupt-record",
            Bad: story => PollFails(story, "0x40 is not a number", isCorrupt: true),
            Good: story => PollFails(story, "timed out")),
        new("unavailable",
            Bad: story => Unknown(story, 1).Wait(15).Reads(1, 0, null).Wait(15).Writes(1, 1, 2),
            Good: story => Unknown(story, 1).Writes(1, 1, 2).Wait(30).Reads(1, 1, 2)),
        new("unavailable",
            Bad: story => Unknown(story, 1).Wait(30).Reads(1, 0, null),
            Good: story => story.Writes(0, 0, 1).Wait(30).Writes(0, 0, 2)),
        new("unhealed",
            Bad: story => story.Tells(Functions.Unhealed, new Told("a replica of t-0"), "a replica is missing"),
            Good: story => story.Tells(Functions.Stop + "kill", new Told(""))),

        // Where nobody sends, nothing is amiss.
        new("unavailable",
            Bad: story => story.Sends(0, 0, 10, 0)
                .Record(0, OperationType.Invoke, Functions.Send, new Steps([To(0, 11)])).Wait(30)
                .Record(0, OperationType.Ok, Functions.Send, new Steps([To(0, 11, 1)])),
            Good: story => story.Sends(0, 0, 10, 0).Wait(30).Sends(0, 0, 11, 1)),
        new("unavailable",
            Bad: story => FirstWrite(story, beforeReady: 1, afterReady: 30),
            Good: story => FirstWrite(story, beforeReady: 30, afterReady: 1)),
    ];

    private static Story FirstWrite(Story story, int beforeReady, int afterReady) => story
        .Record(0, OperationType.Invoke, Functions.Send, new Steps([To(0, 10)])).Wait(beforeReady)
        .Tells(Functions.ClientsReady, new Told("")).Wait(afterReady)
        .Record(0, OperationType.Ok, Functions.Send, new Steps([To(0, 10, 0)]));

    private static Story SendsFail(Story story, int seconds) => story.Sends(0, 0, 10, 0)
        .Does(0, OperationType.Fail, Functions.Send, To(0, 11)).Wait(seconds)
        .Does(0, OperationType.Fail, Functions.Send, To(0, 12));

    private static Story FinalReadFails(Story story) => story.Sends(0, 0, 10, 0).Polls(1, 0, At(0, 10))
        .Record(2, OperationType.Invoke, Functions.Assign, new Keys([0], FromBeginning: true))
        .Record(2, OperationType.Info, Functions.Assign, new Keys([0], FromBeginning: true));

    private static Story Group(Story story) =>
        story.Sends(0, 0, 10, 0).Sends(0, 0, 11, 1).Subscribes(1, 0).Subscribes(2, 0);

    private static Story Commits(Story story, OperationType type, long offset)
    {
        Offsets offsets = new(Empty.Add(0, offset));
        return story.Record(0, OperationType.Invoke, Functions.Commit, offsets)
            .Record(0, type, Functions.Commit, offsets);
    }

    private static Story PollFails(Story story, string error, bool isCorrupt = false) => story
        .Record(0, OperationType.Invoke, Functions.Poll, new Steps([Poll.Empty]))
        .Record(0, OperationType.Info, Functions.Poll, new Steps([Poll.Empty]), error, isCorrupt);

    private static Story Made(Story story) =>
        story.Creates(0, 0).Creates(0, 1).Creates(0, 2);

    private static Story Unknown(Story story, long value) => story
        .Record(0, OperationType.Invoke, Functions.Write, new Register(0, value))
        .Record(0, OperationType.Info, Functions.Write, new Register(0, value));

    private static System.Collections.Immutable.ImmutableSortedDictionary<int, long> Empty =>
        System.Collections.Immutable.ImmutableSortedDictionary<int, long>.Empty;
}
