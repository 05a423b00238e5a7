using Broker.Metadata;

namespace Broker.Server.Configuration.Live;

/// <summary>Kafka's <c>cordoned.log.dirs</c>. Never in a file: the metadata leader reads it.</summary>
internal sealed class CordonConfig() : SettingDefinition(
    ClusterImage.CordonConfig, "", "*, the broker's data.dir, or empty",
    "A cordoned broker keeps its replicas, and gets new ones only by an explicit assignment.")
{
    private const string AllDirectories = "*";
    private const int MaxLength = 4096;

    public static readonly DynamicSetting Setting =
        DynamicSetting.StoredOnly(new CordonConfig(), DynamicScope.PerBroker);

    public override TopicConfigType Type => TopicConfigType.List;

    public static bool IsSameDirectory(string one, string other) =>
        Path.TrimEndingDirectorySeparator(one) == Path.TrimEndingDirectorySeparator(other);

    /// <summary>Null if a broker with this directory can have the value. Only that broker knows its path.</summary>
    public static string? Check(string value, string directory) =>
        value is "" or AllDirectories || IsSameDirectory(value, directory)
            ? null
            : $"{ClusterImage.CordonConfig}: found '{value}'; allowed: {AllDirectories} or '{directory}'.";

    internal override object? Read(string text) => text.Length <= MaxLength && !text.Contains(',') ? text : null;
}
