using Broker.Protocol.Records;
using Broker.Server.Routing;

namespace Broker.Server.Queues.Messaging.Sources;

/// <summary>Applies the delay and expiry headers to records that no share group delivers.</summary>
internal static class Schedule
{
    public static DeliveryWindow Of(IncomingRecord record)
    {
        ScheduleHeaders schedule = default;
        foreach (RecordHeaderView header in record.Headers)
            schedule.Add(header.Key, header.Value);
        return schedule.WindowAt(record.Timestamp);
    }
}
