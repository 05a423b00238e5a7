using Broker.Metadata;
using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Configuration.Live;

/// <summary>The values of <see cref="RetiredSetting"/>s that an earlier release stored in the metadata.</summary>
internal static partial class RetiredConfigs
{
    /// <summary>
    /// The <c>legacy.*</c> values that a restore or failover by release 1.4.0 put among the <see cref="KeptValues"/>.
    /// They stay until an operator deletes them, because brokers of that release still apply them.
    /// </summary>
    public static IEnumerable<(string Key, string Value)> Refused(ClusterImage image) =>
        from each in KeptValues.In(image)
        where RetiredSetting.Find(each.Key)?.Refuses(each.Value) == true
        select (each.Key, each.Value);

    /// <summary>Warns about the retired dynamic configs, when a broker starts.</summary>
    /// <exception cref="ConfigurationException">The cluster keeps a behavior that is gone.</exception>
    public static void Check(ClusterImage image, ILogger logger)
    {
        string[] errors =
        [
            .. Refused(image).Select(each => RetiredSetting.Find(each.Key)!.Refusal(
                $"the dynamic config {KeptValues.Config}",
                $"run `broker cluster config --delete-config {KeptValues.Config}` on a broker of release 1.4.0")),
        ];
        if (errors is not [])
            throw new ConfigurationException(errors);

        foreach (RetiredSetting setting in RetiredSetting.All)
        {
            if (image.ConfigsOf(BrokerId.None).ContainsKey(setting.Key))
                IsRetired(logger, setting.Key, setting.Meaning);
        }
    }

    [LoggerMessage(2388, LogLevel.Warning,
        "The dynamic config {Key} is retired and has no effect; delete it with `broker cluster config "
        + "--delete-config`. {Replacement}")]
    private static partial void IsRetired(ILogger logger, string key, string replacement);
}
