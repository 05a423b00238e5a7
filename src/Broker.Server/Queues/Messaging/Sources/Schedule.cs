using System.Globalization;
using System.Text;
using Broker.Protocol.Records;
using Broker.Server.Routing;

namespace Broker.Server.Queues.Messaging.Sources;

/// <summary>Applies the delay and expiry headers to records that no share group delivers.</summary>
internal static class Schedule
{
    public static DeliveryWindow Of(IncomingRecord record)
    {
        (long due, long expiry) = DeliveryWindow.Always;
        long start = Math.Clamp(record.Timestamp, 0, long.MaxValue / 2);
        foreach (RecordHeaderView header in record.Headers)
        {
            if (!header.Key.StartsWith("broker-"u8) || header.Value.Length > 18
                || !long.TryParse(header.Value, NumberStyles.None, CultureInfo.InvariantCulture, out long time))
            {
                continue;
            }

            (due, expiry) = Encoding.ASCII.GetString(header.Key) switch
            {
                QueueHeaders.DeliverAt => (Math.Max(due, time), expiry),
                QueueHeaders.Delay => (Math.Max(due, start + time), expiry),
                QueueHeaders.ExpiresAt => (due, Math.Min(expiry, time)),
                QueueHeaders.TimeToLive => (due, Math.Min(expiry, start + time)),
                _ => (due, expiry),
            };
        }

        return new(due, expiry);
    }
}
