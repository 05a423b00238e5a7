using Broker.Protocol;

namespace Broker.Client.Metadata;

/// <summary>Kafka's rule for topic names, checked before any request is sent.</summary>
internal static class TopicNames
{
    public static bool IsValid(string topic) => topic is { Length: > 0 and <= 249 } and not ("." or "..")
        && topic.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');

    public static void Validate(string topic)
    {
        if (!IsValid(topic))
        {
            throw new RequestException(
                ErrorCode.InvalidTopicException,
                $"'{topic}' is not a valid topic name",
                "use 1 to 249 ASCII letters, digits, '.', '_' and '-'");
        }
    }
}
