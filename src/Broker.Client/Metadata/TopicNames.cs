using Broker.Protocol;

namespace Broker.Client.Metadata;

/// <summary>Kafka's rule for topic names, checked before any request is sent.</summary>
internal static class TopicNames
{
    public static void Validate(string topic)
    {
        if (topic is not { Length: > 0 and <= 249 } or "." or ".."
            || !topic.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
        {
            throw new RequestException(
                ErrorCode.InvalidTopicException,
                $"'{topic}' is not a valid topic name",
                "use 1 to 249 ASCII letters, digits, '.', '_' and '-'");
        }
    }
}
