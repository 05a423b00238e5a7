using System.Collections.Immutable;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers;

/// <summary>Cuts an operation down to what proves something: a poll may have brought thousands of records.</summary>
internal static class Excerpt
{
    /// <summary>Operations that are about no more records than this are short enough as they are.</summary>
    private const int Short = 12;

    private const int Neighbours = 2;

    /// <summary>The operation with what it did to one key, near one offset where it is about many.</summary>
    public static Operation Around(this Operation operation, int key, long offset)
    {
        if (operation.Value is not Steps steps || steps.All.Sum(Length) <= Short)
        {
            return operation;
        }

        var rest = steps.All.Select(step => Cut(step, key, offset)).OfType<Step>();
        return operation with { Value = new Steps([.. rest]) };
    }

    private static int Length(Step step) => step is Poll poll ? poll.ByKey.Values.Sum(values => values.Length) : 1;

    private static Step? Cut(Step step, int key, long offset)
    {
        if (step is not Poll poll)
        {
            return step is Send send && send.Key == key ? send : null;
        }

        if (!poll.ByKey.TryGetValue(key, out ImmutableArray<PlacedValue> values))
        {
            return null;
        }

        var near = values.Where(placed => Math.Abs(placed.Offset - offset) <= Neighbours).ToImmutableArray();
        return near.IsEmpty ? null : new Poll(Poll.Empty.ByKey.Add(key, near));
    }
}
