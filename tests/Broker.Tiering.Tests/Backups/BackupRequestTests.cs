using Broker.Model;
using Broker.Server.Admin.Restoring;
using Broker.Tiering.Backups;
using Broker.Tiering.TopicRestores;
using Broker.Tiering.Verifying;
using Xunit;

namespace Broker.Tiering.Tests.Backups;

public sealed class BackupRequestTests
{
    private const string Uuid = "030201000504070608090A0B0C0D0E0F";
    private const string Request = $"{Uuid}02000000000000000100000000000000E803000000000000020101";
    private const string Response = $"01650101{Uuid}070200000000030401010174050000000001{Uuid}07";

    [Fact]
    public void The_bytes_of_a_restores_progress_never_change()
    {
        const string Progress = $"01{Uuid}070200000000000000010165";
        PartitionProgress[] reports = [new(new(new(new Guid(Convert.FromHexString(Uuid))), 7), 2, true, "e")];
        Assert.Equal(176, Refills.ProgressCall.Method.Number);
        Assert.Equal(Progress, Convert.ToHexString(Refills.ProgressCall.Response.Encode(reports).Span));
        Assert.Equal(reports, Refills.ProgressCall.Response.Decode(Convert.FromHexString(Progress)));
    }

    [Fact]
    public void The_bytes_of_a_repair_request_never_change()
    {
        const string Repair = $"01{Uuid}070000000002{Uuid}0300000004000000";
        var id = new PartitionId(new(new Guid(Convert.FromHexString(Uuid))), 7);
        NeededObject[] lost = [new(id, new BackupObject(2, id.Topic.Value, 3, 4), null)];
        Assert.Equal(175, RepairRequests.Call.Method.Number);
        Assert.Equal(Repair, Convert.ToHexString(RepairRequests.Call.Request.Encode(lost).Span));
        Assert.Equal(Repair, Convert.ToHexString(RepairRequests.Call.Response.Encode(lost).Span));
        Assert.Equal(lost, RepairRequests.Call.Request.Decode(Convert.FromHexString(Repair)));
    }

    [Fact]
    public void The_wire_bytes_never_change()
    {
        var call = BackupRequest.Call;
        var id = new PartitionId(new(new Guid(Convert.FromHexString(Uuid))), 7);
        var request = new BackupRequest(id.Topic.Value, 2, 1, DateTimeOffset.UnixEpoch.AddSeconds(1))
        {
            Step = BackupStep.Cut,
            Stage = CutStage.Queues,
            MayCarry = true,
        };
        Assert.Equal(196, call.Method.Number);
        Assert.Equal(Request, Convert.ToHexString(call.Request.Encode(request).Span));
        Assert.Equal(request, call.Request.Decode(Convert.FromHexString(Request)));

        BackupResponse response = call.Response.Decode(Convert.FromHexString(Response)).From(new BrokerId(1));
        Assert.Equal(("e", true, id), (response.Error, response.IsPending, response.Unchanged.Single()));
        var report = new ReplicaReport(new(1), id, new(2), null, 3, new(4));
        Assert.Equal(report, response.Reports.Single() with { Committed = null });
        Assert.Equal(Response, Convert.ToHexString(call.Response.Encode(response).Span));
    }
}
