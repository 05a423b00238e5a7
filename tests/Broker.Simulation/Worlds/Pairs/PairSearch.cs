using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Operators.Rules;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using Broker.Simulation.Clients;
using Broker.Simulation.Worlds.Clusters;

namespace Broker.Simulation.Worlds.Pairs;

/// <summary>
/// The sequences of the rules search that begin with <see cref="Header"/>. Each step, <c>VERB KIND[:STATE]</c>, is a
/// pair of the <see cref="PairTable"/>. Consecutive steps of one column use one queue, until an operation spends it.
/// </summary>
internal sealed class PairSearch
{
    public const string Header = "with pairs";

    private readonly KafkaClient _client;
    private readonly Tally _tally;
    private readonly PairCalls _calls;
    private readonly Subjects _subjects;
    private readonly SubjectStates _states;

    public PairSearch(ClusterWorld world, KafkaClient client, Tally tally)
    {
        (_client, _tally, _calls) = (client, tally, new(world, client));
        _subjects = new(_calls);
        _states = new(world, _calls, _subjects);
    }

    /// <summary>Every operation on the queues of one column, in an order that the seed selects.</summary>
    public static Step[] Draw(int seed, Column column)
    {
        Step[] steps = Array.ConvertAll(PairTable.Rows, row => new Step($"{row.Verb} {column}"));
        new Random(seed).Shuffle(steps);
        return [new(Header), .. steps];
    }

    /// <summary>Null for another kind of sequence.</summary>
    /// <exception cref="FormatException">A step has an unknown verb, kind or state.</exception>
    public static Step[]? Parse(string sequence)
    {
        if (sequence.Split(';', 2, StringSplitOptions.TrimEntries) is not [Header, var text])
            return null;
        Step[] steps = Step.Parse(text, Array.ConvertAll(PairTable.Rows, row => row.Verb));
        Array.ForEach(steps, step => ColumnOf(step));
        return [new(Header), .. steps];
    }

    public static bool NeedsBackups(Step[] steps) =>
        steps is [{ Text: Header }, .. var pairs] && pairs.Any(step => ColumnOf(step).State is QueueState.Restoring);

    /// <summary>Continues after a violation, and reports all of them. The tally counts each pair by its step.</summary>
    public async Task<SequenceResult> RunAsync(Step[] steps)
    {
        await _calls.RunAsync(ExchangeOperations.DeclareHost, new(new(Subject.SharedHost)));
        (List<string> violations, int started) = ([], steps.Length);
        Subject? queue = null;
        foreach ((int index, Step step) in steps.Index().Skip(1))
        {
            _client.Note($"step: {step}");
            bool isLast = index == steps.Length - 1 || ColumnOf(steps[index + 1]) != ColumnOf(step);
            queue ??= await _subjects.CreateAsync(ColumnOf(step));
            try
            {
                await RunAsync(step, queue, isLast);
            }
            catch (Exception failure) when (failure is ViolationException or RefusalException or RetryException)
            {
                string kind = failure is ViolationException ? "" : "Unavailable: ";
                violations.Add($"{kind}{failure.Message} [{step}]");
                (started, queue.IsSpent) = (Math.Min(started, index + 1), true);
            }

            if (queue.IsSpent)
            {
                await _states.LeaveAsync(queue);
                await _subjects.RemoveAsync(queue);
                queue = null;
            }
        }

        return new(violations is [] ? null : string.Join('\n', violations), started);
    }

    private static Column ColumnOf(Step step) =>
        Column.All.Where(each => $"{each}" == step.Name).ToArray() is [var only]
            ? only
            : throw new FormatException($"'{step}' names no kind of queue; use one of {string.Join(", ", Column.All)}");

    private static async Task<(Outcome Outcome, string? Error)> TryAsync(PairRow row, Trial trial)
    {
        try
        {
            return (await row.RunAsync(trial) ? Outcome.Works : Outcome.NoEffect, null);
        }
        catch (RetryException failure)
        {
            return (Outcome.Waits, failure.Message);
        }
        catch (RefusalException refusal)
        {
            return (refusal.Code switch
            {
                ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId or ErrorCode.GroupIdNotFound =>
                    Outcome.NotFound,
                ErrorCode.InvalidRequest or ErrorCode.InvalidConfig or ErrorCode.InvalidPartitions
                    or ErrorCode.InvalidRecord or ErrorCode.InvalidTopicException or ErrorCode.TopicAlreadyExists =>
                    Outcome.Invalid,
                ErrorCode.PolicyViolation or ErrorCode.NonEmptyGroup => Outcome.Guarded,
                _ => throw new ViolationException("WrongOutcome", $"it was refused with {refusal.Message}"),
            }, refusal.Message);
        }
    }

    private async Task RunAsync(Step step, Subject queue, bool isLast)
    {
        await _states.EnterAsync(queue);
        if (queue.In(_calls.Image) is { } found && new Column(found.Kind, found.State) != queue.Column)
            throw new ViolationException("Unreached", $"{queue.Id} is {found.Kind} and {found.State}");

        (PairRow row, string before) = (PairTable.Find(step.Verb), Describe(queue));
        (Outcome outcome, string? error) = await TryAsync(row, new(queue, _calls, _subjects));
        _client.Note($"outcome: {outcome} {error}");
        _tally.Add(step.Text);
        if (row.OutcomeFor(queue.Column) is var stated && outcome != stated)
            throw new ViolationException("WrongOutcome", $"{outcome} {error} instead of {stated}");
        if (outcome != Outcome.Works && Describe(queue) is var after && after != before)
            throw new ViolationException("Changed", $"the outcome was {outcome}, but {before} became {after}");

        // A copy or restore cannot be filled again. A restore also shows its messages only when it has ended.
        (bool keepsState, bool isReadable) = queue.Column.State switch
        {
            QueueState.Live or QueueState.Deleting => (false, true),
            QueueState.Copying => (true, true),
            QueueState.Restoring => (true, false),
        };
        queue.IsSpent |= isLast || (keepsState && queue.Messages.Count < SubjectStates.Jobs);
        if (queue.IsSpent || !keepsState)
            await _states.LeaveAsync(queue);
        if (!queue.IsDeleted && (queue.IsSpent || isReadable))
            await AuditAsync(queue);
    }

    private async Task AuditAsync(Subject queue)
    {
        // Only a reply that arrives shows that its queue still works.
        if (queue.Requester is not null)
            await _subjects.WriteAsync(queue);

        int[] found = [];
        bool isRight = await _calls.AwaitAsync(async () =>
        {
            found = await _subjects.ReadAsync(queue);
            return !queue.Messages.Except(found).Any() && (queue.MayRepeat || found.Length == queue.Messages.Count);
        });
        if (!isRight)
        {
            throw new ViolationException(
                queue.Messages.Except(found).Any() ? "Lost" : "Returned",
                $"it has the messages {string.Join(' ', found)} instead of {string.Join(' ', queue.Messages)}");
        }
    }

    /// <summary>What the metadata has under the subject's names.</summary>
    private string Describe(Subject queue)
    {
        ClusterImage image = _calls.Image;
        TopicImage? topic = image.FindTopic(queue.Topic);
        var configs = image.ConfigsOfGroup(queue.Id).Concat(topic?.Configs.AsEnumerable() ?? []);
        return $"({image.FindQueue(queue.Host, queue.Name)?.Id} {topic?.Id} {topic?.Partitions.Count} "
            + $"{string.Concat(configs)})";
    }
}
