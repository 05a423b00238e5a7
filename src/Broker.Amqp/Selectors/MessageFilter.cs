using Broker.Server.Queues;
using Broker.Server.Queues.Selectors;
using Broker.Server.Routing;
using Microsoft.Azure.Amqp.Encoding;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Amqp.Selectors;

/// <summary>The filters of a source: a JMS selector, and no-local. Not thread-safe.</summary>
internal sealed class MessageFilter
{
    private readonly Selector? _selector;
    private readonly RecordClassifier? _classifier;
    private readonly long? _excludedOrigin;

    /// <param name="origin">That of the receiver's connection.</param>
    /// <exception cref="AmqpFault">A filter is unknown or invalid.</exception>
    public MessageFilter(FilterSet? filters, long origin)
    {
        foreach ((MapKey name, object? value) in filters ?? new FilterSet())
        {
            var filter = value as DescribedType;
            switch (filter?.Descriptor is AmqpSymbol symbol ? symbol.Value : filter?.Descriptor)
            {
                case 0x0000468C00000004UL or "apache.org:selector-filter:string"
                    when filter!.Value is string text && _selector is null:
                    _selector = string.IsNullOrWhiteSpace(text) ? null : MessageProperties.ParseSelector(text);
                    break;
                case 0x0000468C00000003UL or "apache.org:no-local-filter:list":
                    _excludedOrigin = origin;
                    break;
                case null when value is null:
                    break;
                default:
                    throw new AmqpFault(
                        AmqpFault.NotImplemented,
                        $"The filter '{name}' is not supported. A source takes one JMS selector, and no-local.");
            }
        }

        _classifier = _selector is null ? null : RecordClassifier.Of(new(_selector, MessageProperties.ReadStored));
    }

    public string? SelectorText => _selector?.Text;

    public bool IsNoLocal => _excludedOrigin is not null;

    /// <summary>Equal for equal filters. A durable subscription stores its hash, so it must not change.</summary>
    public string Text => $"{_excludedOrigin} {_selector?.Text}";

    /// <summary>Evaluates the selector as a queue's leader does.</summary>
    public bool Passes(IncomingRecord record, long origin) =>
        origin != _excludedOrigin && _classifier?.Matches(record.HeadersOnly, record.Timestamp) != false;
}
