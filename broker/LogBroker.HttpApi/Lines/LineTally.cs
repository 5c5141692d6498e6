using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;

namespace LogBroker.HttpApi;

/// <summary>A record that can never be written, with the number of its line or element.</summary>
internal sealed record RefusedLine(int Record, string Error, string Code);

/// <summary>
/// Counts the results of a request's lines, and chooses the response. Collectors read only its status: they send the whole body again after
/// 503, and most of them drop it after 4xx. syslog-ng also repeats it for ever after 400, so a refused record never causes that status.
/// </summary>
internal sealed class LineTally
{
    private const int RefusalsMax = 10;

    private readonly List<RefusedLine> _refusals = [];
    private int _stored;
    private bool _isAnyUnknown;

    /// <summary>The error that is not the fault of its record. One that may pass replaces one that lasts.</summary>
    private HttpApiException? _failure;

    public int Refused { get; private set; }

    public RefusedLine? FirstRefusal => _refusals.FirstOrDefault();

    public bool HasFailed => _failure is not null;

    /// <param name="number">The number of the line.</param>
    /// <param name="error">Null if it was written.</param>
    public void Add(int number, BrokerError? error)
    {
        switch (error?.Code)
        {
            case null:
                _stored++;
                break;
            case ErrorCode.RecordTooLarge or ErrorCode.RecordWithoutKey or ErrorCode.InvalidRecord:
                Refused++;
                if (_refusals.Count < RefusalsMax)
                {
                    _refusals.Add(new RefusedLine(number, error.Message, ErrorCatalogue.Get(error.Code).Reason));
                }

                break;
            default:
                Fail(error);
                break;
        }
    }

    public void Fail(BrokerError error)
    {
        _isAnyUnknown |= error.Code == ErrorCode.OutcomeUnknown;
        if (_failure is null || (!IsLasting(error.Code) && _failure.Status != StatusCodes.Status503ServiceUnavailable))
        {
            int status = IsLasting(error.Code) ? ApiErrors.StatusOf(error.Code) : StatusCodes.Status503ServiceUnavailable;
            _failure = new HttpApiException(status, ErrorCatalogue.Get(error.Code).Reason, error.Message);
        }
    }

    public Task RespondAsync(HttpContext context)
    {
        HttpApiException? failure = _failure;
        if (failure is null && _stored == 0 && FirstRefusal is { } first)
        {
            string message = $"all records were refused, first record {first.Record}: {first.Error}";
            failure = new HttpApiException(StatusCodes.Status422UnprocessableEntity, first.Code, message);
        }

        return HttpResponses.WriteAsync(context, failure?.Status ?? StatusCodes.Status200OK, new
        {
            Error = failure?.Message,
            failure?.Code,
            Written = failure is null ? null : Written(),
            Stored = _stored,
            Refused,
            Refusals = Refused == 0 ? null : _refusals,
        });
    }

    /// <summary>True for an error that stays until an operator or the caller changes something.</summary>
    private static bool IsLasting(ErrorCode code) => code is ErrorCode.Unauthenticated or ErrorCode.NotAuthorized or ErrorCode.InternalTopic
        or ErrorCode.UnknownTopicOrPartition or ErrorCode.MirrorTopic or ErrorCode.InvalidArgument;

    private string Written()
    {
        if (_isAnyUnknown)
        {
            return "unknown";
        }

        return _stored == 0 ? "none" : "some";
    }
}
