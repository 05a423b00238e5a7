using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators;

/// <summary>
/// Runs one sequence on the names with a prefix, and checks three laws. <see cref="MessageLedger"/> has the first.
/// The second: every step has its effect in time, or fails with an error that is true of the cluster. The third, on
/// protections and neighbours, is in <see cref="Operations.Protect"/> and <see cref="Operations.LimitTeam"/>.
/// </summary>
/// <remarks>Not thread-safe, and its load is concurrent: run it on a scheduler that serializes continuations.</remarks>
internal sealed class RandomOperator
{
    private readonly OperatorContext _context;
    private readonly Random _random;
    private readonly string _prefix;

    // The steps with an attempt that may still take effect, and so undo the effect of a later step.
    private readonly List<Step> _unknown = [];

    public RandomOperator(IOperatorTransport transport, string prefix, int seed, Tally tally)
    {
        (_random, _prefix) = (new Random(seed), prefix);
        MessageLedger ledger = new(tally);
        Traffic traffic = new(transport, new(transport, lane: 1, tally), ledger, _random);
        OperatorCalls calls = new(transport, lane: 0, tally);
        _context = new(transport, calls, new(calls, prefix), traffic, ledger, tally);
    }

    /// <summary>How long anything is retried. It must outlast the faults, a record lock and a transaction.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>How many steps of the sequence have started.</summary>
    public int Started { get; private set; }

    private MessageLedger Ledger => _context.Ledger;

    private Tally Tally => _context.Tally;

    /// <summary>Runs the steps, and then works off the queues. Returns the violation, or null.</summary>
    public Task<string?> RunAsync(IEnumerable<Step> steps) => CatchAsync(async () =>
    {
        _context.Traffic.SchemaId =
            await RetryAsync("registering the schema", () => _context.Transport.RegisterAsync(_prefix + "schema"));
        foreach (Step step in steps)
        {
            Started++;
            await RunAsync(step with { Prefix = _prefix });
        }

        await FinishAsync();
        Tally.Add(Tally.Sequences);
    });

    /// <summary>Deletes all topics, groups, group configs and subjects. Returns the violation, or null.</summary>
    public Task<string?> CleanUpAsync() => CatchAsync(() => RetryAsync("the cleanup", async () =>
    {
        await Operations.Protect.LiftAsync(_context, _prefix);
        ClusterView view = await _context.Reader.ReadAsync();
        DeleteTopicsRequest topics = new() { TimeoutMs = OperatorCalls.TimeoutMs };
        Array.ForEach(view.Topics, topic => topics.Topics.Add().TopicId = topic.Id);
        foreach (var result in (await _context.Calls.SendAsync(topics, 6)).Responses)
            OperatorCalls.CheckPartition(result.ErrorCode, result.ErrorMessage);

        // A consumer group ends with its topics.
        foreach (string group in view.GroupConfigs.Keys)
        {
            AlterConfigsRequest clear = new();
            clear.Resources.Add(new() { ResourceType = OperatorCalls.GroupResource, ResourceName = group });
            OperatorCalls.Check((await _context.Calls.SendAsync(clear, 2)).Responses[0].ErrorCode);
            await Operations.DeleteGroup.DeleteAsync(_context.Calls, group);
        }

        await Operations.LimitTeam.LiftAsync(_context.Calls, _prefix);
        await _context.Transport.DeleteSubjectsAsync(_prefix);
        return view;
    }));

    private static async Task<string?> CatchAsync(Func<Task> run)
    {
        try
        {
            await run();
            return null;
        }
        catch (ViolationException violation)
        {
            return violation.Message;
        }
    }

    private async Task RunAsync(Step step)
    {
        OperatorAction action = OperatorAction.All.Single(each => each.Verb == step.Verb);
        bool isInDoubt = _unknown.Exists(earlier => earlier.Names.Intersect(step.Names).Any());
        int attempts = 0;
        (ClusterView before, Effect? effect, RefusalException? refusal) =
            await RetryAsync($"'{step}'", async () =>
                await AttemptAsync(action, step, await ViewAsync(action.IsAudited), isFirst: attempts++ == 0));
        _context.Transport.Log($"{_prefix} {step}: {refusal?.Message ?? (effect is null ? "nothing to do" : "done")}");
        ClusterView after = await ReadAfterAsync();
        bool? holds = effect?.Holds(after);
        if (holds == false && action.IsAudited)
        {
            // Metadata is always current, but records may have come from a leader that was just deposed.
            await Task.Delay(TimeSpan.FromSeconds(5), _context.Transport.Time);
            holds = effect!.Holds(after = await ReadAfterAsync());
        }

        if (refusal is not null)
        {
            // The cause may have arisen after the first view: from a late request, the load, or a new dead letter.
            bool mayBeNew = _unknown.Count > 0 || step.Has(Step.Load) || action.IsAudited
                || step.Name.EndsWith(".dlq", StringComparison.Ordinal);
            if (!action.IsCause(refusal.Code, step, before) && !(mayBeNew && action.IsCause(refusal.Code, step, after)))
                throw new ViolationException("FalseCause", $"'{step}' failed with {refusal.Message}, given {before}");
            Tally.Add(Tally.Refused);
        }
        else if (holds == true)
        {
            Tally.Add(Tally.Succeeded);
            Tally.Add(step.Verb);
        }
        else if (effect is not null)
        {
            if (!isInDoubt)
                throw new ViolationException("NoEffect", $"after '{step}', expected {effect.Description}, in {after}");
            Tally.Add(Tally.Excused);
        }

        Task<ClusterView> ReadAfterAsync() => RetryAsync($"the view after '{step}'", () => ViewAsync(action.IsAudited));
    }

    private async Task<(ClusterView, Effect?, RefusalException?)> AttemptAsync(
        OperatorAction action, Step step, ClusterView before, bool isFirst)
    {
        if (isFirst && step.Has(Step.Fault))
            _context.Transport.InjectFault(_context.Calls.Entry);
        Task<Effect?> running = action.RunAsync(_context, step, before);
        if (isFirst && step.Has(Step.Load))
            await _context.Traffic.LoadAsync(before, step, running);
        try
        {
            return (before, await running, null);
        }
        catch (RefusalException refusal) when (Operations.Protect.IsRefusal(refusal))
        {
            // A late request has protected the name again.
            throw new RetryException($"{refusal.Message}; {Operations.Protect.Remedy}");
        }
        catch (RefusalException refusal)
        {
            return (before, null, refusal);
        }
        catch (RetryException) when (action.IsChange)
        {
            _unknown.Add(step);
            Tally.Add(Tally.Unknown);
            throw;
        }
    }

    private async Task<ClusterView> ViewAsync(bool audits)
    {
        // An audit is not atomic, and a deposed leader serves old records. A lost message is missing from all reads.
        int[] missing = [.. Ledger.Owed];
        for (int pauseMs = 100; ; pauseMs *= 2)
        {
            ClusterView view = await _context.Reader.ReadAsync();
            Ledger.Observe(view);
            if (!audits)
                return view;

            view = await _context.Reader.AddRecordsAsync(view);
            StoredMessage[] live = Array.FindAll(view.Records, each => each.IsLive);
            missing = [.. missing.Intersect(Ledger.Owed).Except(live.Select(each => each.Id))];
            if (missing.Length == 0)
            {
                Tally.Add(Tally.Found, Ledger.Owed.Count());
                Tally.Add(Tally.DeadLetters, live.Count(each => each.FailedIn is not null));
                return view;
            }

            if (pauseMs > 5000)
            {
                throw new ViolationException(
                    "Lost", $"{Ledger.Describe(missing[0])} and {missing.Length - 1} more are missing from {view}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(pauseMs), _context.Transport.Time);
        }
    }

    /// <summary>A job in a queue's log is readable only if a worker really receives it.</summary>
    private async Task FinishAsync()
    {
        await RunAsync(new Step("drain broker cancel") { Prefix = _prefix });
        await RetryAsync("working off the queues", async () =>
        {
            ClusterView view = await ViewAsync(audits: true);
            int[] jobs = [.. Ledger.Owed.Except(
                view.Records.Where(each => each.IsLive && !view[each.At.Topic]!.IsQueue).Select(each => each.Id))];
            foreach (TopicView queue in view.Topics.Where(each => each.IsQueue && jobs.Length > 0))
            {
                // Dead letters stay pending while their topic is missing or validates schemas.
                if (view[view.DeadLettersOf(queue.Name)] is not { } letters)
                    await RunAsync(new Step($"create-queue {queue.Name}"));
                else if (letters.IsValidated)
                    await RunAsync(new Step($"validate {letters.Name} off"));
                for (int partition = 0; partition < queue.Partitions; partition++)
                    await _context.Traffic.WorkAsync(queue, partition, Traffic.Accept);
            }

            return jobs.Length == 0 ? view : throw new RetryException($"{Ledger.Describe(jobs[0])} remains in {view}");
        });
    }

    private async Task<T> RetryAsync<T>(string what, Func<Task<T>> attempt)
    {
        IOperatorTransport transport = _context.Transport;
        long start = transport.Time.GetTimestamp();
        (bool isAtTeamLimit, bool isProtected) = (false, false);
        for (int pauseMs = 50; ; pauseMs = Math.Min(2 * pauseMs, 1000))
        {
            _context.Calls.Entry = transport.Brokers[_random.Next(transport.Brokers.Count)];
            try
            {
                if (isAtTeamLimit)
                    await Operations.LimitTeam.LiftAsync(_context.Calls, _prefix);
                if (isProtected)
                    await Operations.Protect.LiftAsync(_context, _prefix);
                return await attempt();
            }
            catch (RefusalException refusal)
            {
                throw new ViolationException("FalseCause", $"a read for {what} failed with {refusal.Message}");
            }
            catch (RetryException retry)
            {
                isAtTeamLimit = retry.Message.Contains(Operations.LimitTeam.Remedy, StringComparison.Ordinal);
                isProtected = retry.Message.Contains(Operations.Protect.Remedy, StringComparison.Ordinal);
                transport.Log($"{_prefix} retrying {what}: {retry.Message}");
                if (transport.Time.GetElapsedTime(start) > Timeout)
                    throw new ViolationException("Stuck", $"{what} did not finish in {Timeout}: {retry.Message}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(pauseMs), transport.Time);
        }
    }
}
