using System.Collections.Immutable;
using Broker.Chaos.Histories;
using Microsoft.Extensions.Time.Testing;

namespace Broker.Chaos.Tests.Stories;

/// <summary>A history made by hand: each call is one operation, begun and ended, a millisecond long.</summary>
internal sealed class Story
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);

    private readonly FakeTimeProvider _clock = new();
    private readonly Recorder _recorder;

    public Story() => _recorder = new Recorder(_clock);

    public static Send To(int key, long value, long? offset = null) => new(key, value, offset);

    public static Poll From(int key, params PlacedValue[] values) => new(Poll.Empty.ByKey.Add(key, [.. values]));

    public static PlacedValue At(long offset, long value) => new(offset, value);

    public History ToHistory() => _recorder.ToHistory();

    /// <summary>Time passes, and nothing happens.</summary>
    public Story Wait(double seconds)
    {
        _clock.Advance(TimeSpan.FromSeconds(seconds));
        return this;
    }

    public Story Record(
        int process, OperationType type, string function, OperationValue value, string? error = null,
        bool isCorrupt = false)
    {
        _recorder.Record(process, type, function, value, error, isCorrupt);
        _clock.Advance(Moment);
        return this;
    }

    public Story Sends(int process, int key, long value, long offset) =>
        Does(process, OperationType.Ok, Functions.Send, To(key, value, offset));

    public Story Polls(int process, int key, params PlacedValue[] values) =>
        Does(process, OperationType.Ok, Functions.Poll, From(key, values));

    /// <summary>All steps in one transaction.</summary>
    public Story Commits(int process, params Step[] steps) => Does(process, OperationType.Ok, Functions.Txn, steps);

    public Story Does(int process, OperationType type, string function, params Step[] steps)
    {
        var wanted = steps.Select(step => step is Send send ? send with { Offset = null } : (Step)Poll.Empty);
        return Record(process, OperationType.Invoke, function, new Steps([.. wanted]))
            .Record(process, type, function, new Steps([.. steps]));
    }

    public Story Assigns(int process, params int[] keys) => Both(process, Functions.Assign, new Keys([.. keys]));

    public Story Subscribes(int process, params int[] keys) => Both(process, Functions.Subscribe, new Keys([.. keys]));

    /// <summary>The final reads: a new client polls one key from its first record.</summary>
    public Story ReadsAll(int process, int key, params PlacedValue[] values) =>
        Both(process, Functions.Assign, new Keys([key], FromBeginning: true)).Polls(process, key, values);

    public Story CommitsOffset(int process, int key, long offset) => Both(process, Functions.Commit, At(key, offset));

    public Story FetchesOffset(int process, int key, long offset) =>
        Record(process, OperationType.Invoke, Functions.Committed, new Keys([key]))
            .Record(process, OperationType.Ok, Functions.Committed, At(key, offset));

    public Story Writes(int process, int key, long value) =>
        Both(process, Functions.Write, new Register(key, value));

    public Story Reads(int process, int key, long? value) =>
        Record(process, OperationType.Invoke, Functions.Read, new Register(key, null))
            .Record(process, OperationType.Ok, Functions.Read, new Register(key, value));

    public Story Creates(int process, params int[] keys) => Both(process, Functions.Create, new Keys([.. keys]));

    public Story Deletes(OperationType type, int key) =>
        Record(0, OperationType.Invoke, Functions.Delete, new Keys([key]))
            .Record(0, type, Functions.Delete, new Keys([key]));

    /// <summary>All partitions that a new client is told of.</summary>
    public Story Lists(params int[] keys) => Record(9, OperationType.Invoke, Functions.List, new Keys([]))
        .Record(9, OperationType.Ok, Functions.List, new Keys([.. keys]));

    public Story Tells(string function, OperationValue value, string? error = null) =>
        Record(Operation.Nemesis, OperationType.Info, function, value, error);

    private static Offsets At(int key, long offset) =>
        new(ImmutableSortedDictionary<int, long>.Empty.Add(key, offset));

    private Story Both(int process, string function, OperationValue value) =>
        Record(process, OperationType.Invoke, function, value).Record(process, OperationType.Ok, function, value);
}
