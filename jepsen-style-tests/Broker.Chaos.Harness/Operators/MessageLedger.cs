using Broker.Model;

namespace Broker.Chaos.Harness.Operators;

/// <summary>
/// The first law: an acknowledged message has a live record in some topic until a worker accepts it, or a command gives
/// it up. A command gives up only the messages that may be in the topic that it names.
/// </summary>
internal sealed class MessageLedger(Tally tally)
{
    private readonly List<Message> _messages = [];

    // Where the failed jobs of a queue may be: in its past and present dead-letter topics and redrive targets.
    private readonly HashSet<(string Queue, string Topic)> _routes = [];
    private readonly HashSet<(string Queue, string Topic)> _redrives = [];

    // Each stays until its request has a response, because until then the request may take effect at any time.
    private readonly List<Permit> _permits = [];

    // Likewise: the topics that a purge may empty, and the queues in which a policy may dead-letter any job.
    private readonly List<string> _purging = [];
    private readonly List<string> _evicting = [];
    private TopicView[] _topics = [];

    public IEnumerable<int> Owed => Enumerable.Range(0, _messages.Count).Where(id =>
        _messages[id] is { IsAcknowledged: true, IsProcessed: false, IsGivenUp: false });

    public int Send(string topic)
    {
        _messages.Add(new(topic));
        return _messages.Count - 1;
    }

    public void Acknowledge(int id)
    {
        _messages[id].IsAcknowledged = true;
        tally.Add(Tally.Acknowledged);
    }

    public void Process(int id) => _messages[id].IsProcessed = true;

    /// <summary>Returns how often the message has failed.</summary>
    public int Fail(int id, string queue)
    {
        _messages[id].FailedIn.Add(queue);
        return ++_messages[id].Failures;
    }

    /// <summary>A fetch without a response may have used up the last delivery of any job.</summary>
    public void LoseFetch(string queue) =>
        _messages.FindAll(each => MayBeIn(each, queue)).ForEach(each => each.FailedIn.Add(queue));

    public bool WasDelivered(int id) => _messages[id].IsProcessed || _messages[id].FailedIn.Count > 0;

    public void Redrive(string queue, string target) => _redrives.Add((queue, target));

    /// <summary>A message that was given up is owed again once a restore has returned it.</summary>
    public void Restore(int id, string topic)
    {
        if (_messages[id] is { IsGivenUp: true, IsAcknowledged: true } && !WasDelivered(id))
        {
            _messages[id] = new(topic) { IsAcknowledged = true };
            tally.Add(Tally.GivenUp, -1);
        }
    }

    /// <summary>Runs a request that may delete a topic, or a queue and its dead-letter topic.</summary>
    /// <param name="discards">Whether it gives up their messages, except other queues' letters in the second.</param>
    public Task DeleteAsync(string[] topics, bool discards, Func<Task> request) =>
        RunAsync(new(topics, discards, null), request);

    /// <summary>Runs a request that gives up the records before an offset.</summary>
    public Task TruncateAsync(ClusterView view, TopicPartition at, long end, Func<Task> request)
    {
        GiveUp(view.Records.Where(each => each.At == at && each.Offset < end).Select(each => _messages[each.Id]));
        return RunAsync(new([at.Topic], Discards: true, view[at.Topic]!.Id), request);
    }

    /// <summary>Runs a request that gives up the jobs of a topic, but none of their dead letters.</summary>
    public async Task PurgeAsync(ClusterView view, string topic, Func<Task> request)
    {
        ILookup<int, string> live = view.Records.Where(each => each.IsLive).ToLookup(r => r.Id, r => r.At.Topic);
        _purging.Add(topic);
        try
        {
            await request();
        }
        catch (RefusalException)
        {
            _purging.Remove(topic);
            throw;
        }

        _purging.Remove(topic);
        GiveUp(_messages.Where((each, id) => MayBeIn(each, topic) && !IsElsewhere(id)));

        // Only a redrive moves a message out of a topic that is not a queue. A letter that was redriven singly still
        // looks live, so its copy decides.
        bool IsElsewhere(int id) => live[id].Any() && live[id].All(other => other != topic && !view[other]!.IsQueue);
    }

    /// <summary>Runs requests that set and remove a policy which dead-letters jobs without a delivery.</summary>
    public async Task EvictAsync(string queue, Func<Task> requests)
    {
        _evicting.Add(queue);
        await requests();
        LoseFetch(queue);
        _evicting.Remove(queue);
    }

    /// <summary>Call it with every new view.</summary>
    public void Observe(ClusterView view)
    {
        _evicting.ForEach(LoseFetch);
        foreach (string group in view.GroupConfigs.Keys)
            _routes.Add((group, view.DeadLettersOf(group) ?? group));

        GiveUp(_messages.Where(each => _purging.Exists(topic => MayBeIn(each, topic))));

        // A topic may also have appeared, received dead letters and been deleted between two views.
        IEnumerable<string> unseen = _permits.Where(each => each.Truncates is null).SelectMany(each => each.Topics)
            .Except(_topics.Select(topic => topic.Name));
        foreach (string gone in _topics.Where(t => view[t.Name]?.Id != t.Id).Select(t => t.Name).Concat(unseen))
        {
            List<Permit> permits = _permits.FindAll(each => each.Truncates is null && each.Topics.Contains(gone));
            if (permits.Count == 0)
                throw new ViolationException("Vanished", $"no command deleted {gone}");
            foreach (string named in permits.Where(each => each.Discards).Select(each => each.Topics[0]))
                GiveUp(_messages.Where(each => MayBeIn(each, gone, lettersOf: named == gone ? null : named)));
        }

        // A late truncation names its topic, so it can hit a new one with that name.
        _permits.RemoveAll(each => each.IsSettled);
        foreach (Permit late in _permits.Where(each => each.Truncates is { } id && view[each.Topics[0]]?.Id != id))
            GiveUp(_messages.Where(each => MayBeIn(each, late.Topics[0])));
        _topics = view.Topics;
    }

    public string Describe(int id) => $"message {id} (sent to {_messages[id].Topic}"
        + string.Concat(_messages[id].FailedIn.Select(queue => $", failed in {queue}")) + ")";

    private async Task RunAsync(Permit permit, Func<Task> request)
    {
        _permits.Add(permit);
        try
        {
            await request();
            permit.IsSettled = true;
        }
        catch (RefusalException)
        {
            _permits.Remove(permit);
            throw;
        }
    }

    private void GiveUp(IEnumerable<Message> messages)
    {
        foreach (Message message in messages.Where(each => !each.IsGivenUp))
        {
            message.IsGivenUp = true;
            tally.Add(Tally.GivenUp, message is { IsAcknowledged: true, IsProcessed: false } ? 1 : 0);
        }
    }

    private bool MayBeIn(Message message, string topic, string? lettersOf = null) =>
        message.Topic == topic || message.FailedIn.Any(queue => queue == topic || _redrives.Contains((queue, topic))
            || (queue == (lettersOf ?? queue) && _routes.Contains((queue, topic))));

    /// <param name="Truncates">Null for a deletion.</param>
    private sealed record Permit(string[] Topics, bool Discards, TopicId? Truncates)
    {
        public bool IsSettled { get; set; }
    }

    private sealed class Message(string topic)
    {
        public string Topic => topic;

        public HashSet<string> FailedIn { get; } = [];

        public int Failures { get; set; }

        public bool IsAcknowledged { get; set; }

        public bool IsProcessed { get; set; }

        public bool IsGivenUp { get; set; }
    }
}
