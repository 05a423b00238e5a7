using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>What a <see cref="RestorePlan"/> takes from the configuration of one of the new brokers.</summary>
/// <param name="Rack">Empty for none.</param>
internal sealed record RestoreHost(BrokerId Broker, string Rack, StaticValues Settings)
{
    public static RestoreHost Of(BrokerOptions options) =>
        new(options.Id, options.Rack ?? "", StaticValues.Of(options));

    public static RestoreHost Read(BinaryReader reader) =>
        new(new(reader.ReadInt32()), reader.ReadString(), new(reader.ReadSettings()));

    public void Write(BinaryWriter writer)
    {
        writer.Write(Broker.Value);
        writer.Write(Rack);
        writer.WriteSettings(Settings.NonDefault);
    }
}
