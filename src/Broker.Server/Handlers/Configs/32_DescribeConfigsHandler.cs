using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services.Configs;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.DescribeConfigsRequest, Broker.Protocol.Messages.DescribeConfigsResponse>;

namespace Broker.Server.Handlers.Configs;

/// <summary>
/// DescribeConfigs, versions 1 to 4: topics, groups, this broker and its loggers, and by the empty name the defaults
/// of all brokers. Of other brokers only <see cref="DrainingConfig"/> is known here. Linearizable: every acknowledged
/// change is shown.
/// </summary>
internal sealed class DescribeConfigsHandler(ConfigService configs)
    : MessageHandler<DescribeConfigsRequest, DescribeConfigsResponse>(ApiKey.DescribeConfigs)
{
    /// <summary>Half of what a frame can hold.</summary>
    private const int MaxResponseBytes = 1 << 30;

    private const string TooLarge = "The response is too large. Describe fewer resources in one request.";

    private static readonly EqualityComparer<ConfigEntry> SameEntry = EqualityComparer<ConfigEntry>.Create(
        (left, right) => ReferenceEquals(left, right)
            || (left! with { Synonyms = right!.Synonyms } == right && left.Synonyms.SequenceEqual(right.Synonyms)),
        entry => StringComparer.Ordinal.GetHashCode(entry.Name)
            ^ StringComparer.Ordinal.GetHashCode(entry.Synonyms[0].Value ?? ""));

    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        DescribeConfigsRequest request = exchange.Request;
        ConfigQuery[] queries = [.. request.Resources.Select(
            each => new ConfigQuery(each.ResourceType, each.ResourceName, each.ConfigurationKeys))];
        using var shared = new SharedParts<ConfigEntry>(context.Version, entry => PartOf(request, entry), SameEntry);
        long length = 0;
        foreach (DescribedConfigs described in await configs.DescribeAsync(context.Call, queries))
        {
            DescribeConfigsResponse.DescribeConfigsResult result = exchange.Response.Results.Add();
            (result.ResourceType, result.ResourceName, _) = described.Query;
            if (length >= MaxResponseBytes)
            {
                (result.ErrorCode, result.ErrorMessage) = (ErrorCode.MessageTooLarge, TooLarge);
                continue;
            }

            (result.ErrorCode, result.ErrorMessage) = (described.Error, described.Message);
            EncodedParts entries = result.Configs.Encoded = shared.Encode(described.Entries);
            length += entries.Length;

            // Each new entry is also a key of the shared parts, and each piece becomes a segment of the frame.
            await exchange.Listing!.AddAsync(
                (2L * entries.NewBytes) + (entries.Pieces.Length * 2L * ProtocolWriter.SegmentBytes));
        }

        return true;
    }

    private static DescribeConfigsResponse.DescribeConfigsResourceResult PartOf(
        DescribeConfigsRequest request, ConfigEntry entry)
    {
        DescribeConfigsResponse.DescribeConfigsResourceResult config = new();
        (config.Name, config.Value, config.ConfigSource) = (entry.Name, entry.Value, entry.Synonyms[0].Source);
        (config.ConfigType, config.ReadOnly) = ((sbyte)entry.Type, entry.IsReadOnly);
        config.IsSensitive = entry.Type == TopicConfigType.Password;
        config.Documentation = request.IncludeDocumentation ? entry.Documentation : null;
        if (!request.IncludeSynonyms || config.ConfigSource == ConfigSynonym.OnLogger)
            return config;

        foreach (ConfigSynonym from in entry.Synonyms)
            config.Synonyms.Add(new() { Name = from.Name, Value = from.Value, Source = from.Source });
        return config;
    }
}
