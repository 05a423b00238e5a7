using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Comparison.Wire;

/// <summary>
/// Renders the messages of one sequence as text that does not depend on the cluster. Ids become aliases, times become
/// "now", lists are sorted, and fields with default values are left out.
/// </summary>
internal sealed class MessageText(string prefix)
{
    /// <summary>The timestamps that the steps choose are below this, and those of a clock above.</summary>
    private const long FirstClockTime = 1_750_000_000_000;

    private static readonly HashSet<string> Ignored =
    [
        // Texts for people, and the addresses and ids of brokers.
        "ApiKey", "ErrorMessage", "AcknowledgeErrorMessage", "BatchIndexErrorMessage", "StatusDetail", "Documentation",
        "Brokers", "ClusterId", "NodeEndpoints", "CurrentLeader", "ClientHost", "Rack", "CoordinatorEpoch",
        "MaxWaitMs",

        // This broker's own tagged fields.
        "InFlight", "Delayed", "OldestAgeMs", "Finished", "OrderedPartitions", "OrderedKeys", "Problem",
    ];

    /// <summary>The fields that a client reads beside an error code.</summary>
    private static readonly HashSet<string> KeptWithError =
    [
        "ErrorCode", "Name", "Topic", "TopicName", "Index", "Partition", "PartitionIndex", "GroupId", "Key",
        "TransactionalId", "ResourceName", "RecordErrors", "AcknowledgeErrorCode",
    ];

    private static readonly ConcurrentDictionary<Type, (PropertyInfo Field, object? Default)[]> Layouts = new();

    private readonly Dictionary<object, string> _aliases = [];
    private bool _isRequest;

    public void Alias(TopicId id, string name) => _aliases.TryAdd(id, $"#{name}");

    /// <summary>A new group need not continue the epochs of an earlier one.</summary>
    public void ForgetEpochs()
    {
        foreach (object epoch in _aliases.Keys.Where(each => each is long).ToArray())
            _aliases.Remove(epoch);
    }

    /// <summary>Leaves epochs as they are, because a request may name one that never existed.</summary>
    public string OfRequest(IRequest? request)
    {
        _isRequest = true;
        string text = Of(request);
        _isRequest = false;
        return text;
    }

    public string Of(object? value, string field = "") => value switch
    {
        null => "null",
        string { Length: > 0 } id when field is "MemberId" or "Leader" && !id.Contains('!', StringComparison.Ordinal) =>
            AliasOf(id, "member"),
        string text => $"'{text.Replace(prefix, "", StringComparison.Ordinal)}'",
        TopicId id => id.IsEmpty ? "none" : _aliases.GetValueOrDefault(id, "#"),
        ProducerId id => id.Value < 0 ? "none" : AliasOf(id, "producer"),
        BrokerId id => id.Value < 0 ? "none" : "node",
        int and >= 0 when field is "LeaderEpoch" or "CurrentLeaderEpoch" or "LastFetchedEpoch" => "epoch",
        int and not 0 when field is "SessionId" => AliasOf(value, "session"),
        int and > 0 when !_isRequest && field is "MemberEpoch" or "GenerationId" or "GroupEpoch" or "AssignmentEpoch" =>
            AliasOf((long)(int)value, "e"),
        DescribeTransactionsResponse.TopicData { Topic: "__consumer_offsets" } => "offsets",
        long and > FirstClockTime and < 2 * FirstClockTime => "now",
        RecordBytes records => Payloads.Describe(records.Memory, id => Of(id), time => Of(time)),
        ReadOnlyMemory<byte> bytes => Payloads.Parse(bytes, field) is { } parsed ? Of(parsed) : $"{bytes.Length}B",

        // A topic can have several entries, depending on the order of a session's partitions.
        IEnumerable<FetchResponse.FetchableTopicResponse> topics => Of(topics
            .GroupBy(each => each.TopicId.IsEmpty ? Of(each.Topic) : Of(each.TopicId))
            .Select(entries =>
                new Text(entries.Key + Of(entries.SelectMany(each => each.Partitions).Select(Payloads.Trim))))),
        ShareFetchResponse.PartitionData { AcquiredRecords.Count: > 0, ErrorCode: ErrorCode.None } data =>
            Payloads.DescribeAcquired(data),
        IMessagePart part => $"{{{string.Join(' ', FieldsOf(part))}}}",
        IEnumerable items => $"[{string.Join(' ', ItemsOf(items, field))}]",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    private static (PropertyInfo, object?)[] LayoutOf(Type type)
    {
        object blank = Activator.CreateInstance(type)!;
        bool isBroker = type.GetProperty("NodeId") is not null;
        return
        [
            .. from property in type.GetProperties()
               where !Ignored.Contains(property.Name) && !(isBroker && property.Name is "Host" or "Port")
               let value = property.GetValue(blank)
               select (property, value is ProducerId ? ProducerId.None : value),
        ];
    }

    private IEnumerable<string> ItemsOf(IEnumerable items, string field)
    {
        IEnumerable<string> texts = items.Cast<object>().Where(IsOwn).Select(each => Of(each, field));

        // These results correspond to the request's entries by position.
        return items is IEnumerable<CreateAclsResponse.AclCreationResult> || field is "FilterResults" or "Synonyms"
            ? texts
            : texts.Order(StringComparer.Ordinal);
    }

    private IEnumerable<string> FieldsOf(IMessagePart part)
    {
        (PropertyInfo Field, object? Default)[] fields = Layouts.GetOrAdd(part.GetType(), LayoutOf);
        bool hasFailed = part.GetType().GetProperty("ErrorCode")?.GetValue(part)
            is ErrorCode and not (ErrorCode.None or ErrorCode.MemberIdRequired);
        foreach ((PropertyInfo field, object? blank) in fields)
        {
            if ((!hasFailed || KeptWithError.Contains(field.Name))
                && Of(field.GetValue(part), field.Name) is var text && text != Of(blank, field.Name))
            {
                yield return $"{field.Name}={text}";
            }
        }
    }

    // Other sequences share the cluster, and the two clusters have different configs.
    private bool IsOwn(object item) => item switch
    {
        ListGroupsResponse.ListedGroup group => IsOwn(group.GroupId),
        ListTransactionsResponse.TransactionEntry transaction => IsOwn(transaction.TransactionalId),
        ListConfigResourcesResponse.ConfigResource resource => IsOwn(resource.ResourceName),
        CreateTopicsResponse.CreatableTopicConfigs config =>
            config.ConfigSource == 1 && !Steps.Configs.Timeless.Any(each => each.Key == config.Name),
        _ => true,
    };

    private bool IsOwn(string name) => name.StartsWith(prefix, StringComparison.Ordinal);

    private string AliasOf(object id, string kind)
    {
        if (!_aliases.TryGetValue(id, out string? alias))
        {
            int number = _aliases.Values.Count(each => each.StartsWith(kind, StringComparison.Ordinal));
            _aliases[id] = alias = $"{kind}{number}";
        }

        return alias;
    }

    private sealed record Text(string Value)
    {
        public override string ToString() => Value;
    }
}
