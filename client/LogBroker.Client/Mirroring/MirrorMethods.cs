using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>The methods that a mirror calls.</summary>
internal static class MirrorMethods
{
    public static readonly Method<ProduceOut, ProduceIn> Import = new(
        MethodType.DuplexStreaming, ServiceNames.Mirrors, "Import",
        ProduceStreamMethod.Produce.RequestMarshaller, ProduceStreamMethod.Produce.ResponseMarshaller);

    public static readonly Method<ImportOffsetsRequest, ImportOffsetsResponse> ImportOffsets =
        Method.Create(MethodType.Unary, ServiceNames.Mirrors, "ImportOffsets", ImportOffsetsRequest.Parser, ImportOffsetsResponse.Parser);

    public static readonly Method<ReportLagRequest, ReportLagResponse> ReportLag =
        Method.Create(MethodType.Unary, ServiceNames.Mirrors, "ReportLag", ReportLagRequest.Parser, ReportLagResponse.Parser);

    public static readonly Method<FetchRequest, FetchResponse> Fetch =
        Method.Create(MethodType.Unary, ServiceNames.Consumer, "Fetch", FetchRequest.Parser, FetchResponse.Parser);
}
