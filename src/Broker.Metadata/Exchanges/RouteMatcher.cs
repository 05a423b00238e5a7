using System.Collections.Immutable;
using Broker.Metadata.Fields;
using Broker.Model;

namespace Broker.Metadata.Exchanges;

/// <summary>
/// Finds the queues and topics of a message. It visits each exchange once, so cycles end, and returns each target once.
/// The result depends only on the arguments; an instance holds reusable buffers. Not thread-safe.
/// </summary>
internal sealed class RouteMatcher
{
    /// <summary>Of a message's <c>CC</c> and <c>BCC</c> headers together.</summary>
    public const int MaxExtraKeys = 1000;

    private readonly List<string> _keys = [];
    private readonly List<RouteTarget> _targets = [];
    private readonly HashSet<TopicId> _found = [];
    private readonly HashSet<string> _visited = [];
    private readonly Queue<string> _pending = [];
    private Dictionary<string, FieldValue>? _headers;
    private HashSet<ulong>? _headerHashes;

    /// <summary>After a match: an exchange that should have delayed the message, but whose queue is deleted.</summary>
    internal ExchangeDeclaration? LacksDelayQueue { get; private set; }

    /// <summary>The text of a PRECONDITION_FAILED if the <c>CC</c> or <c>BCC</c> header is invalid, or null.</summary>
    public static string? CheckKeys(FieldTable headers)
    {
        (FieldValue cc, FieldValue bcc) = (headers["CC"], headers["BCC"]);
        if (cc.IsMissing && bcc.IsMissing)
            return null;

        IEnumerable<FieldValue> keys = cc.Items.Concat(bcc.Items);
        return IsList(cc) && IsList(bcc) && keys.Count() <= MaxExtraKeys
            && keys.All(key => key.Payload.Length <= TopologyNames.MaxBytes)
                ? null
                : $"invalid message: the CC and BCC headers must be arrays with at most {MaxExtraKeys} routing keys";

        static bool IsList(FieldValue value) => value.Kind is FieldKind.Missing or FieldKind.Array;
    }

    /// <summary>Also routes by the <c>CC</c> and <c>BCC</c> headers. A missing exchange has no targets.</summary>
    public RouteTarget[] Match(
        ClusterImage image, string host, string exchange, string routingKey, FieldTable headers,
        IRoutedProperties? properties = null)
    {
        LacksDelayQueue = null;
        _keys.Add(routingKey);
        AddKeys(headers["CC"]);
        AddKeys(headers["BCC"]);
        Visit(exchange);
        while (_pending.TryDequeue(out string? name))
        {
            if (image.Topology.FindExchange(host, name) is { } next && !Follow(image, next, headers, properties)
                && next.Declaration.Alternate is { } alternate)
            {
                Visit(alternate);
            }
        }

        // Last, so that a queue which a binding selects too does not count as selected by name.
        for (int i = 0; i < _keys.Count && _visited.Contains(""); i++)
        {
            if (image.FindQueueId(host, _keys[i]) is { } queue)
                Add(image, queue, isByName: true);
            else if (GeneratedTopics.IsTemporary(_keys[i]) && image.FindTopic(_keys[i]) is { } replies)
                Add(image, replies.Id, isByName: true); // Requesters of other protocols have no virtual host.
        }

        RouteTarget[] targets = [.. _targets];
        _keys.Clear();
        _targets.Clear();
        _found.Clear();
        _visited.Clear();
        _headers = null;
        return targets;
    }

    private void AddKeys(FieldValue header)
    {
        foreach (FieldValue key in header.Items)
        {
            if (key is { Payload.Length: <= TopologyNames.MaxBytes, AsText: { } text } && _keys.Count <= MaxExtraKeys)
                _keys.Add(text);
        }
    }

    private void Visit(string exchange)
    {
        if (_visited.Add(exchange) && exchange != "")
            _pending.Enqueue(exchange);
    }

    /// <summary>Returns whether any binding matched.</summary>
    private bool Follow(ClusterImage image, ExchangeImage exchange, FieldTable headers, IRoutedProperties? properties)
    {
        ExchangeDeclaration declared = exchange.Declaration;
        if (declared.Type == ExchangeDeclaration.Delayed && DelayQueues.DelayOf(headers) is not null)
        {
            if (image.Topology.FindDelayQueue(declared) is { } queue)
                Add(image, queue.Id, isByName: false);
            else
                LacksDelayQueue = declared;
            return true;
        }

        string type = declared.MatchType;
        if (type == ExchangeDeclaration.ConsistentHash)
            return ConsistentHash.Select(exchange, _keys[0], headers, properties) is { } one && Follow(image, one);
        if (type == ExchangeDeclaration.Fanout)
            return Follow(image, exchange.Bindings);

        bool hasMatch = false;
        if (type == ExchangeDeclaration.Headers)
        {
            if (_headers is null)
            {
                _headers = headers.Fields.DistinctBy(each => each.Name).ToDictionary();
                _headerHashes = HeaderIndex.HashesOf(_headers);
            }

            foreach (BindingDeclaration binding in exchange.Headers.Match(_headers, _headerHashes!))
                hasMatch = Follow(image, binding);
            return hasMatch;
        }

        foreach (string key in _keys)
        {
            if (type == ExchangeDeclaration.Direct)
            {
                hasMatch |= exchange.Keys.Child(key) is { } exact && Follow(image, exact.Bindings);
                continue;
            }

            foreach (KeyTrie node in exchange.Keys.Match(key))
                hasMatch |= Follow(image, node.Bindings);
        }

        return hasMatch;
    }

    private bool Follow(ClusterImage image, ImmutableSortedSet<BindingDeclaration> bindings)
    {
        foreach (BindingDeclaration binding in bindings)
            Follow(image, binding);
        return !bindings.IsEmpty;
    }

    private bool Follow(ClusterImage image, BindingDeclaration binding)
    {
        if (binding.Kind == BindingKind.Exchange)
            Visit(binding.Destination);
        else
            Add(image, binding.Target, isByName: false);
        return true;
    }

    private void Add(ClusterImage image, TopicId id, bool isByName)
    {
        if (!_found.Add(id))
            return;

        // Only its exchange writes to the queue of a delayed exchange, so its name selects nothing.
        RouteTarget target = image.TargetOf(id, isByName);
        if (target is not { IsByName: true, Queue.Kind.RoutesWhenDue: true })
            _targets.Add(target);
    }
}
