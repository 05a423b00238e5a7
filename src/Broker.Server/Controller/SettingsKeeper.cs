using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;

namespace Broker.Server.Controller;

/// <summary>
/// Commits the cluster's <see cref="KeptValues"/> in the same entry as each change of what the brokers request, so that
/// no restart or removal of a broker lowers one.
/// </summary>
internal sealed class SettingsKeeper(LiveOptions options)
{
    public Decision Complete(ClusterImage image, Decision decision)
    {
        bool changesBrokers = decision.Records.Any(each => each is BrokerRegistered or StaticSettingsReported
            or BrokerUnregistered);
        if (!changesBrokers && !decision.Records.Any(each => each is BrokerConfigsChanged))
            return decision;

        ClusterImage after = image.Apply(decision.Records, image.Index + 1);
        StaticValues values = changesBrokers
            ? StaticValues.KeepingMost([options.KeptAt(image), options.KeptAt(after)])
            : options.KeptAt(after);
        var record = new BrokerConfigsChanged(BrokerId.None, KeptValues.With(
            after.ConfigsOf(BrokerId.None),
            [.. StaticValues.Discarding.Select(each => (each.Key, values[each])), .. RetiredConfigs.Refused(after)]));
        if (decision.Records is [BrokerUnregistered removed]
            && options.KeptAt(after.Apply([record], after.Index + 1)) is var left
            && left.KeepingLessThan(values).FirstOrDefault() is { } lowered)
        {
            return Decision.Of(Refuse(removed.Broker, lowered, values[lowered], left[lowered]), decision.Reply);
        }

        return record.Configs.SequenceEqual(after.ConfigsOf(BrokerId.None))
            ? decision
            : decision with { Records = [.. decision.Records, record] };
    }

    // A lower config of all brokers replaces the committed value, so the record cannot keep this one.
    private static Refusal Refuse(BrokerId broker, SettingDeclaration setting, string kept, string left) => new(
        RefusalReason.InvalidRequest,
        $"Without broker {broker}, {setting.Key} would change from {kept} to {left}, so "
        + $"{setting.Role.Discards!.Loss(kept, left)}. To keep the data, run `broker cluster config -c "
        + $"{setting.Key}={kept}`. To discard it, run `broker cluster config {broker} -c {setting.Key}={left}`.");
}
