"""The JSON objects of reports and removals. They are plain dicts, like those in `types`."""

from . import _generated as schemas

Removal = schemas.Removal
ReportDetails = schemas.ReportDetails
ReportEvidence = schemas.ReportEvidence
ReportOutcome = schemas.ReportOutcome
ReportSummary = schemas.ReportSummary
Resolution = schemas.Resolution
