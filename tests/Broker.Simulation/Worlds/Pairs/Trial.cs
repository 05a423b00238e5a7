using Broker.Chaos.Harness.Operators;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Simulation.Worlds.Pairs;

/// <summary>One operation on one subject. It compares changes with their dry runs, and records losses.</summary>
internal sealed class Trial(Subject queue, PairCalls calls, Subjects subjects)
{
    private ChangeReview? _review;

    public Subject Queue => queue;

    public PairCalls Calls => calls;

    public Subjects Subjects => subjects;

    /// <summary>The rules that the brokers apply. Null for direct replies.</summary>
    public QueueRules? Rules => queue.In(calls.Image)?.Rules;

    /// <summary>For a preparation that a kind or state may refuse. Returns whether it succeeded.</summary>
    public static async Task<bool> TryAsync(Func<Task> step)
    {
        try
        {
            await step();
            return true;
        }
        catch (Exception refusal) when (refusal is RefusalException or RetryException)
        {
            return false;
        }
    }

    /// <summary>Returns true, so that an operation can end with its last check.</summary>
    public static bool Require(bool holds, string otherwise) =>
        holds ? true : throw new ViolationException("WrongEffect", otherwise);

    public ProposedChange Proposal(string action, IReadOnlyDictionary<string, string?>? configs = null) =>
        new(action, ProposedChange.Queue, queue.Id, configs);

    public async Task<ChangeReview> ReviewAsync(ProposedChange proposal) =>
        (await calls.RunAsync(ProtectionOperations.Review, new([proposal]))).Reviews[0];

    /// <summary>Makes a change after its dry run. A protection or a content check refuses both or neither.</summary>
    public async Task<T> ChangeAsync<T>(ProposedChange proposal, Func<Task<T>> change)
    {
        string? refusal;
        try
        {
            _review = await ReviewAsync(proposal);
            refusal = _review.Refusal ?? _review.NeedsForce;
        }
        catch (RefusalException failure)
        {
            (_review, refusal) = (null, failure.Message);
        }

        try
        {
            T result = await change();
            return refusal is null
                ? result
                : throw new ViolationException("WrongReview", $"the change was made, but its dry run said: {refusal}");
        }
        catch (RefusalException failure)
            when (failure.Code is ErrorCode.PolicyViolation or ErrorCode.NonEmptyGroup && refusal is null)
        {
            throw new ViolationException("WrongReview", $"the dry run passed, but the change got {failure.Message}");
        }
    }

    /// <inheritdoc cref="ChangeAsync{T}"/>
    public Task ChangeAsync(ProposedChange proposal, Func<Task> change) => ChangeAsync(proposal, async () =>
    {
        await change();
        return true;
    });

    /// <summary>The last dry run must have predicted that messages of this queue can be discarded.</summary>
    public bool RequirePredicted()
    {
        if (_review is not { Discards.Count: > 0 })
            throw new ViolationException("Unpredicted", "its dry run reported no loss");
        return _review.Warnings.FirstOrDefault(each => each.StartsWith("there is no", StringComparison.Ordinal))
            is { } denial
            ? throw new ViolationException("WrongReview", $"the change had an effect, but its dry run said: {denial}")
            : true;
    }

    /// <summary>Records that the oldest messages are gone, as the last dry run must have predicted.</summary>
    public bool Discard(int count)
    {
        queue.Messages.RemoveRange(0, count);
        return RequirePredicted();
    }

    /// <summary>Records the deletion of the queue, as the last dry run must have predicted.</summary>
    public bool Deleted()
    {
        queue.IsDeleted = true;
        return Discard(queue.Messages.Count);
    }

    /// <summary>The messages must reach the queue's dead-letter target, if it has one, which is then emptied.</summary>
    public async Task<bool> CollectLettersAsync(params int[] ids)
    {
        if (queue.Letters is not { } target)
            return true;
        await AwaitLettersAsync(ids);
        await calls.RunAsync(QueueOperations.Purge, new(target));
        return true;
    }

    public async Task AwaitLettersAsync(params int[] ids)
    {
        bool hasArrived = await calls.AwaitAsync(async () => calls.Image.FindTopic(queue.Letters!) is not null
            && !ids.Except((await calls.PeekAsync(queue.Letters!)).Select(Subjects.IdOf)).Any());
        if (!hasArrived)
            throw new ViolationException("Lost", $"the dead letters {string.Join(' ', ids)} did not arrive");
    }

    /// <summary>Returns whether the queue comes to have just these messages.</summary>
    public Task<bool> ComesToHaveAsync(IEnumerable<int> ids) =>
        calls.AwaitAsync(async () => (await subjects.ReadAsync(queue)).Order().SequenceEqual(ids.Order()));
}
