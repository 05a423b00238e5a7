using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;

namespace Broker.Server.Discarding;

/// <summary>The broker-wide rules that the <see cref="DiscardGate"/> has just confirmed. Do not keep them.</summary>
internal sealed class DiscardRules(ClusterImage image, LiveOptions live, DiscardLog log)
{
    public ClusterImage Image => image;

    public BrokerOptions Options { get; } = live.At(image);

    public DiscardLog Log => log;

    /// <summary>The effective value and the source of broker settings.</summary>
    public string Explain(params string[] keys) => string.Join(", ", keys.Select(key => live.Explain(key, image)));

    /// <summary>Adds <c>log.retention.extension.ms</c> to the description of a retention time, if it is set.</summary>
    public string WithExtension(string rule) => Options.Backup.RetentionExtension > TimeSpan.Zero
        ? $"{rule} plus {Explain(BackupSettings.RetentionExtension.Key)}"
        : rule;
}
