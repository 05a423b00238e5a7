using Broker.Protocol.Input;

namespace Broker.Server.Configuration;

/// <summary>Reads a properties file that is not a broker's, such as the configuration of a Kafka client.</summary>
internal static class JavaProperties
{
    /// <summary>The last value of a key wins.</summary>
    /// <exception cref="ConfigurationException">An escape sequence is malformed.</exception>
    public static Dictionary<string, string> Parse(string fileName, string content)
    {
        SettingErrors errors = [];
        Dictionary<string, string> values = PropertiesSyntax.Values(fileName, content, errors);
        return errors.Count == 0 ? values : throw new ConfigurationException(errors);
    }
}
